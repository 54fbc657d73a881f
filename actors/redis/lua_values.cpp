#include "covey/actors/redis/lua_values.hpp"

#include <cstdint>
#include <utility>
#include <vector>

namespace covey::redis {

using core::reply;

namespace {

constexpr int most_depth = 16;
constexpr size_t most_items = 100'000;

void push_field(lua_State* lua, const char* name, const std::string& text) {
  lua_createtable(lua, 0, 1);
  push(lua, text);
  lua_setfield(lua, -2, name);
}

} // namespace

void push(lua_State* lua, const std::string& x) {
  lua_pushlstring(lua, x.data(), x.size());
}

void push(lua_State* lua, const reply& x) {
  switch (x.what) {
    case reply::kind::integer:
      lua_pushnumber(lua, static_cast<lua_Number>(x.number));
      return;
    case reply::kind::real:
    case reply::kind::bulk:
      push(lua, x.text);
      return;
    case reply::kind::status:
      push_field(lua, "ok", x.text);
      return;
    case reply::kind::error:
      push_field(lua, "err", x.text);
      return;
    case reply::kind::map:
    case reply::kind::set:
    case reply::kind::pairs:
    case reply::kind::array:
      lua_createtable(lua, static_cast<int>(x.items.size()), 0);
      for (size_t i = 0; i < x.items.size(); ++i) {
        push(lua, x.items[i]);
        lua_rawseti(lua, -2, static_cast<int>(i) + 1);
      }
      return;
    default:
      lua_pushboolean(lua, 0);
  }
}

std::string text_at(lua_State* lua, int index) {
  size_t size = 0;
  const auto* text = lua_tolstring(lua, index, &size);
  return text != nullptr ? std::string{text, size} : std::string{};
}

bool read_field(lua_State* lua, const char* name, std::string& out) {
  lua_pushstring(lua, name);
  lua_rawget(lua, -2);
  auto found = lua_type(lua, -1) == LUA_TSTRING;
  if (found)
    out = text_at(lua, -1);
  lua_pop(lua, 1);
  return found;
}

namespace {

/// What is left of an answer's size.
struct budget {
  size_t items = most_items;
  size_t bytes = 0;
  bool exceeded = false;

  bool take(size_t more, size_t count = 1) {
    auto fits = count <= items && more <= bytes;
    items -= fits ? count : 0;
    bytes -= fits ? more : 0;
    exceeded = exceeded || !fits;
    return fits;
  }
};

/// Of the value at the top; without what the budget has no room for.
reply reply_at(lua_State* lua, int depth, budget& left) {
  if (!left.take(lua_type(lua, -1) == LUA_TSTRING ? lua_objlen(lua, -1) : 0))
    return {};
  switch (lua_type(lua, -1)) {
    case LUA_TNUMBER:
      return reply::integer(static_cast<int64_t>(lua_tonumber(lua, -1)));
    case LUA_TSTRING:
      return reply::bulk(text_at(lua, -1));
    case LUA_TBOOLEAN:
      return lua_toboolean(lua, -1) != 0 ? reply::integer(1) : reply{};
    case LUA_TTABLE:
      break;
    default:
      return {};
  }
  std::string text;
  if (read_field(lua, "err", text))
    return left.take(text.size(), 0) ? reply::error(text) : reply{};
  if (read_field(lua, "ok", text))
    return left.take(text.size(), 0) ? reply::status(text) : reply{};
  std::vector<reply> items;
  left.exceeded = left.exceeded || depth == most_depth;
  for (int i = 1; !left.exceeded; ++i) {
    lua_rawgeti(lua, -1, i);
    if (lua_isnil(lua, -1)) {
      lua_pop(lua, 1);
      break;
    }
    items.push_back(reply_at(lua, depth + 1, left));
    lua_pop(lua, 1);
  }
  return reply::array(std::move(items));
}

} // namespace

reply reply_at_top(lua_State* lua, size_t most_bytes) {
  budget left;
  left.bytes = most_bytes;
  auto result = reply_at(lua, 0, left);
  if (left.exceeded)
    return reply::error(
      "ERR the script was executed, but its reply is too large: the limits are "
      + std::to_string(most_items) + " items, "
      + std::to_string(most_bytes >> 20) + " MB and "
      + std::to_string(most_depth) + " levels of nested tables");
  return result;
}

} // namespace covey::redis
