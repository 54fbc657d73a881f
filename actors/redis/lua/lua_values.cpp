#include "covey/actors/redis/lua/lua_values.hpp"

#include "covey/actors/redis/lua/lua_numbers.hpp"
#include "covey/core/linearizable/rows/sorted_sets/scores.hpp"

#include <cstdlib>
#include <optional>
#include <utility>
#include <vector>

namespace covey::redis {

using core::reply;

namespace {

constexpr int max_reply_depth = 16;
/// The stack slots that one level of a reply needs.
constexpr int slots_per_level = 6;
/// The length of "txt" in "txt:text".
constexpr size_t verbatim_format_bytes = 3;

/// Replaces the value on top of the stack with a table that has it as a field.
void wrap_in_field(lua_State* lua, const char* name) {
  lua_createtable(lua, 0, 1);
  lua_insert(lua, -2);
  lua_setfield(lua, -2, name);
}

void push_array(lua_State* lua, const reply* items, size_t count,
                int protocol) {
  lua_createtable(lua, static_cast<int>(count), 0);
  for (size_t i = 0; i < count; ++i) {
    push(lua, items[i], protocol);
    lua_rawseti(lua, -2, static_cast<int>(i) + 1);
  }
}

void push_pairs(lua_State* lua, const std::vector<reply>& items, int protocol) {
  auto count = items.size() / 2;
  lua_createtable(lua, static_cast<int>(count), 0);
  for (size_t i = 0; i < count; ++i) {
    push_array(lua, &items[2 * i], 2, protocol);
    lua_rawseti(lua, -2, static_cast<int>(i) + 1);
  }
}

void push_map_or_set(lua_State* lua, const std::vector<reply>& items,
                     bool is_map) {
  size_t step = is_map ? 2 : 1;
  lua_newtable(lua);
  for (size_t i = 0; i + step <= items.size(); i += step) {
    push(lua, items[i], 3);
    if (is_map)
      push(lua, items[i + 1], 3);
    else
      lua_pushboolean(lua, 1);
    lua_rawset(lua, -3);
  }
  wrap_in_field(lua, is_map ? "map" : "set");
}

void push_aggregate(lua_State* lua, const reply& x, int protocol) {
  luaL_checkstack(lua, slots_per_level, "the reply is nested too deeply");
  if (x.what == (protocol == 3 ? reply::kind::pairs : reply::kind::keyed))
    push_pairs(lua, x.items, protocol);
  else if (protocol == 2 || x.what == reply::kind::array
           || x.what == reply::kind::push)
    push_array(lua, x.items.data(), x.items.size(), protocol);
  else
    push_map_or_set(lua, x.items, x.what != reply::kind::set);
}

void push_verbatim(lua_State* lua, std::string_view text, int protocol) {
  push(lua, text.substr(text.find(':') + 1));
  if (protocol == 2)
    return;
  wrap_in_field(lua, "string");
  push(lua, text.substr(0, verbatim_format_bytes));
  lua_setfield(lua, -2, "format");
  wrap_in_field(lua, "verbatim_string");
}

/// If the table on top of the stack has a value of `type` in that field, pushes
/// it and returns true.
bool push_field_of_type(lua_State* lua, const char* name, int type) {
  lua_pushstring(lua, name);
  lua_rawget(lua, -2);
  if (lua_type(lua, -1) == type)
    return true;
  lua_pop(lua, 1);
  return false;
}

/// Converts a script's result, and stops early at a limit.
class result_reader {
public:
  result_reader(lua_State* lua, int protocol, reply_limits limits,
                core::reply_sink* sink)
    : lua_(lua), protocol_(protocol), limits_(limits), sink_(sink) {}

  /// Converts the value on top of the stack, and pops it.
  reply pop(int depth) {
    auto top = lua_gettop(lua_);
    auto result = is_too_large() ? reply{} : read(depth);
    lua_settop(lua_, top - 1);
    ++items_;
    bytes_ += result.text.size();
    return result;
  }

  bool is_too_large() const {
    return is_too_deep_ || items_ > limits_.items || bytes_ > limits_.bytes;
  }

private:
  /// As `pop`, for an item.
  void pop_into(core::reply_items& out, int depth) {
    if (lua_type(lua_, -1) != LUA_TSTRING)
      return out.add(pop(depth));
    auto text = string_argument(lua_, -1);
    ++items_;
    bytes_ += text.size();
    if (!is_too_large())
      out.add_bulk(text);
    lua_pop(lua_, 1);
  }

  reply read(int depth) {
    switch (lua_type(lua_, -1)) {
      case LUA_TNUMBER:
        return reply::integer(truncate_number(lua_tonumber(lua_, -1)));
      case LUA_TSTRING:
        return reply::bulk(text_at(lua_, -1));
      case LUA_TBOOLEAN:
        if (protocol_ == 3)
          return {reply::kind::boolean, lua_toboolean(lua_, -1), {}, {}};
        return lua_toboolean(lua_, -1) != 0 ? reply::integer(1) : reply{};
      case LUA_TTABLE:
        lua_checkstack(lua_, slots_per_level);
        if (auto scalar = read_typed_scalar())
          return std::move(*scalar);
        return read_aggregate(depth + 1);
      default:
        return {};
    }
  }

  std::optional<reply> read_typed_scalar() {
    std::string text;
    if (read_field(lua_, "err", text))
      return reply::error(std::move(text));
    if (read_field(lua_, "ok", text))
      return reply::status(std::move(text));
    if (push_field_of_type(lua_, "double", LUA_TNUMBER))
      return core::sorted_sets::double_reply(lua_tonumber(lua_, -1));
    if (read_field(lua_, "big_number", text)) {
      for (auto& c : text)
        c = c == '\r' || c == '\n' ? ' ' : c;
      return reply{reply::kind::big_number, 0, std::move(text), {}};
    }
    if (!push_field_of_type(lua_, "verbatim_string", LUA_TTABLE))
      return std::nullopt;
    std::string format;
    auto is_complete
      = read_field(lua_, "format", format) && read_field(lua_, "string", text);
    lua_pop(lua_, 1);
    if (!is_complete)
      return std::nullopt;
    format.resize(verbatim_format_bytes, ' ');
    return reply{reply::kind::verbatim, 0, format + ':' + text, {}};
  }

  reply read_aggregate(int depth) {
    is_too_deep_ = depth > max_reply_depth;
    if (push_field_of_type(lua_, "map", LUA_TTABLE))
      return read_entries(depth, reply::kind::map);
    if (push_field_of_type(lua_, "set", LUA_TTABLE))
      return read_entries(depth, reply::kind::set);
    auto count = count_items();
    core::reply_items items{sink_, reply::kind::array, count};
    for (size_t i = 1; i <= count && !is_too_large(); ++i) {
      lua_rawgeti(lua_, -1, static_cast<int>(i));
      pop_into(items, depth);
    }
    return items.finish();
  }

  /// Of the array on top of the stack, which ends at its first nil. Counting
  /// stops once the limit is exceeded.
  size_t count_items() {
    for (size_t count = 0;; ++count) {
      lua_rawgeti(lua_, -1, static_cast<int>(count + 1));
      auto has_ended = lua_isnil(lua_, -1);
      lua_pop(lua_, 1);
      if (has_ended || items_ + count > limits_.items)
        return count;
    }
  }

  reply read_entries(int depth, reply::kind what) {
    size_t count = 0;
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1))
      ++count;
    auto has_values = what == reply::kind::map;
    core::reply_items items{sink_, what, has_values ? 2 * count : count};
    for (lua_pushnil(lua_); !is_too_large() && lua_next(lua_, -2) != 0;
         --count) {
      lua_pushvalue(lua_, -2);
      pop_into(items, depth);
      if (has_values)
        pop_into(items, depth);
      else
        lua_pop(lua_, 1);
    }
    // The collector may have removed entries of a weak table meanwhile.
    for (count *= has_values ? 2 : 1; count > 0 && !is_too_large(); --count)
      items.add({});
    return items.finish();
  }

  lua_State* lua_;
  int protocol_;
  reply_limits limits_;
  core::reply_sink* sink_;
  size_t items_ = 0;
  size_t bytes_ = 0;
  bool is_too_deep_ = false;
};

} // namespace

void push(lua_State* lua, std::string_view x) {
  lua_pushlstring(lua, x.data(), x.size());
}

void push_field(lua_State* lua, const char* name, std::string_view text) {
  push(lua, text);
  wrap_in_field(lua, name);
}

void push(lua_State* lua, const reply& x, int protocol) {
  auto is_typed = protocol == 3;
  switch (x.what) {
    case reply::kind::nil:
      return is_typed ? lua_pushnil(lua) : lua_pushboolean(lua, 0);
    case reply::kind::status:
      return push_field(lua, "ok", x.text);
    case reply::kind::error:
      return push_field(lua, "err", x.text);
    case reply::kind::boolean:
      if (is_typed)
        return lua_pushboolean(lua, x.number != 0 ? 1 : 0);
      [[fallthrough]];
    case reply::kind::integer:
      return lua_pushnumber(lua, static_cast<lua_Number>(x.number));
    case reply::kind::bulk:
      return push(lua, x.text);
    case reply::kind::real:
      if (!is_typed)
        return push(lua, x.text);
      lua_pushnumber(lua, std::strtod(x.text.c_str(), nullptr));
      return wrap_in_field(lua, "double");
    case reply::kind::big_number:
      return is_typed ? push_field(lua, "big_number", x.text)
                      : push(lua, x.text);
    case reply::kind::verbatim:
      return push_verbatim(lua, x.text, protocol);
    default:
      return push_aggregate(lua, x, protocol);
  }
}

std::string_view string_argument(lua_State* lua, int index) {
  size_t size = 0;
  const auto* text = luaL_checklstring(lua, index, &size);
  return {text, size};
}

std::string text_at(lua_State* lua, int index) {
  size_t size = 0;
  const auto* text = lua_tolstring(lua, index, &size);
  return text != nullptr ? std::string{text, size} : std::string{};
}

bool read_field(lua_State* lua, const char* name, std::string& out) {
  if (!push_field_of_type(lua, name, LUA_TSTRING))
    return false;
  out = text_at(lua, -1);
  lua_pop(lua, 1);
  return true;
}

reply reply_at_top(lua_State* lua, int protocol, reply_limits limits,
                   core::reply_sink* sink, bool& is_too_large) {
  result_reader reader{lua, protocol, limits, sink};
  auto result = reader.pop(0);
  is_too_large = reader.is_too_large();
  if (is_too_large)
    return reply::error(
      "ERR the script was executed, but its reply is too large, so it was "
      "rolled back: the limits are "
      + std::to_string(limits.items) + " items, "
      + std::to_string(limits.bytes >> 20) + " MB and "
      + std::to_string(max_reply_depth) + " levels of nested tables");
  return result;
}

} // namespace covey::redis
