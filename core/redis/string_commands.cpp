// GET, SET and their like.

#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/command_list.hpp"
#include "covey/core/redis/keyspace_events.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// Beyond 512 MB, the text is that of Redis, and no setting helps.
reply refuse_length(uint64_t bytes) {
  return reply::error(
    std::string{"ERR string exceeds maximum allowed size "}
    + (bytes > 512 << 20 ? "(proto-max-bulk-len)" : "(limits.value-bytes)"));
}

/// What commands take that do not look into the value.
constexpr auto any = std::nullopt;

reply value_of(const value_state& state) {
  return state.value ? reply::bulk(*state.value) : reply{};
}

reply bad_expiry(std::string_view command) {
  return reply::error("ERR invalid expire time in '" + std::string{command}
                      + "' command");
}

reply get(const command_call& x) {
  if (x.state.is_disposable && x.state.value)
    return reply::bulk(std::exchange(*x.state.value, {}));
  return value_of(x.state);
}

struct set_options {
  bool absent = false;
  bool present = false;
  bool keeps_expiry = false;
  bool gets = false;
  std::optional<std::string> equal;
  std::string unit;
  std::string time;
};

/// False: that is none.
bool read_options(const command_line& xs, set_options& out) {
  for (size_t i = 3; i < xs.size(); ++i) {
    auto option = lower(xs[i]);
    auto is_time = option == "ex" || option == "px" || option == "exat"
                   || option == "pxat";
    if (option == "nx")
      out.absent = true;
    else if (option == "xx")
      out.present = true;
    else if (option == "get")
      out.gets = true;
    else if (option == "keepttl")
      out.keeps_expiry = true;
    else if (option == "ifeq" && i + 1 < xs.size() && !out.equal)
      out.equal = xs[++i];
    else if (is_time && i + 1 < xs.size()
             && (out.unit.empty() || out.unit == option)) {
      out.unit = option;
      out.time = xs[++i];
    } else {
      return false;
    }
  }
  return static_cast<int>(out.absent) + static_cast<int>(out.present)
             + static_cast<int>(out.equal.has_value())
           <= 1
         && (out.unit.empty() || !out.keeps_expiry);
}

reply set(const command_call& x) {
  set_options how;
  if (!read_options(x.arguments, how))
    return reply::error(syntax_error);
  std::optional<int64_t> expires_ms = 0;
  if (!how.unit.empty()) {
    if (!to_integer(how.time))
      return reply::error(not_an_integer);
    expires_ms = expiry(how.unit, how.time, x.context.now_ms);
  }
  if (!expires_ms)
    return bad_expiry("set");
  auto& state = x.state;
  if ((how.gets || how.equal) && state.value
      && state.kind() != value_kind::string)
    return reply::error(wrong_kind);
  if (how.gets || how.equal)
    state.load();
  auto before = how.gets ? value_of(state) : reply{};
  if (!state.is_string)
    before.text = unpack_string(std::move(before.text));
  auto fits = (!how.absent || !state.value) && (!how.present || state.value)
              && (!how.equal || state.value == how.equal);
  if (!fits)
    return how.gets ? before : reply{};
  state.keeps_expiry = how.keeps_expiry;
  state.set(std::string{x.arguments[2]},
            how.keeps_expiry ? state.expires_at_ms
                             : static_cast<uint64_t>(*expires_ms));
  return how.gets ? before : reply::ok();
}

reply set_for(const command_call& x, const char* unit, const char* name) {
  if (!to_integer(x.arguments[2]))
    return reply::error(not_an_integer);
  auto expires_ms = expiry(unit, x.arguments[2], x.context.now_ms);
  if (!expires_ms)
    return bad_expiry(name);
  x.state.set(std::string{x.arguments[3]}, static_cast<uint64_t>(*expires_ms));
  return reply::ok();
}

reply setex(const command_call& x) {
  return set_for(x, "ex", "setex");
}

reply psetex(const command_call& x) {
  return set_for(x, "px", "psetex");
}

reply setnx(const command_call& x) {
  if (x.state.value)
    return reply::integer(0);
  x.state.set(std::string{x.arguments[2]}, 0);
  return reply::integer(1);
}

reply getset(const command_call& x) {
  auto before = value_of(x.state);
  x.state.set(std::string{x.arguments[2]}, 0);
  return before;
}

reply getdel(const command_call& x) {
  auto before = value_of(x.state);
  x.state.remove();
  return before;
}

reply del(const command_call& x) {
  auto was_there = x.state.value.has_value();
  x.state.remove();
  return reply::integer(was_there ? 1 : 0);
}

reply delifeq(const command_call& x) {
  if (x.state.value != x.arguments[2])
    return reply::integer(0);
  x.state.remove();
  return reply::integer(1);
}

reply exists(const command_call& x) {
  return reply::integer(x.state.value ? 1 : 0);
}

reply type(const command_call& x) {
  return reply::status(x.state.value ? to_string(x.state.kind()) : "none");
}

int64_t length_of(const value_state& x) {
  return static_cast<int64_t>(x.size());
}

reply strlen(const command_call& x) {
  return reply::integer(length_of(x.state));
}

reply append(const command_call& x) {
  if (auto end = x.state.size() + x.arguments[2].size();
      end > x.context.max_value_bytes)
    return refuse_length(end);
  x.state.write(x.state.size(), x.arguments[2]);
  return reply::integer(length_of(x.state));
}

reply getrange(const command_call& x) {
  auto first = to_integer(x.arguments[2]);
  auto last = to_integer(x.arguments[3]);
  if (!first || !last)
    return reply::error(not_an_integer);
  auto [offset, count] = string_range(*first, *last, x.state.size());
  return reply::bulk(x.state.read(offset, count));
}

reply setrange(const command_call& x) {
  auto offset = to_integer(x.arguments[2]);
  if (!offset)
    return reply::error(not_an_integer);
  if (*offset < 0)
    return reply::error("ERR offset is out of range");
  const auto& part = x.arguments[3];
  if (part.empty())
    return reply::integer(length_of(x.state));
  auto end = static_cast<uint64_t>(*offset) + part.size();
  if (end > x.context.max_value_bytes)
    return refuse_length(end);
  x.state.write(static_cast<size_t>(*offset), part);
  return reply::integer(length_of(x.state));
}

/// What Redis would keep a collection as, with its defaults.
reply encoding_of(std::string_view value, value_kind kind) {
  auto items = decode_items(value, kind).value_or(collection_items{});
  auto all_are = [&items](auto small) {
    return std::all_of(items.begin(), items.end(), small);
  };
  auto is_integer = [](const auto& x) {
    return to_integer(x.first).has_value();
  };
  auto is_short = [](const auto& x) {
    return std::max(x.first.size(), x.second.size()) <= 64;
  };
  if (kind == value_kind::set && items.size() <= 512 && all_are(is_integer))
    return reply::bulk("intset");
  return reply::bulk(items.size() <= 128 && all_are(is_short) ? "listpack"
                                                              : "hashtable");
}

/// OBJECT comes with its part first: see the server.
reply encoding(const command_call& x) {
  if (!x.state.value)
    return {};
  if (auto kind = x.state.kind(); kind != value_kind::string)
    return encoding_of(*x.state.value, kind);
  constexpr size_t embedded = 44;
  auto start = x.state.read(0, embedded + 1);
  return reply::bulk(to_integer(start)          ? "int"
                     : start.size() <= embedded ? "embstr"
                                                : "raw");
}

} // namespace

void add_string_commands(std::vector<value_command>& out) {
  namespace flag = command_flag;
  out.insert(
    out.end(),
    {{"get", 2, flag::plain_get, get},
     command_spec{"set", -3, flag::write | flag::overwrite | flag::plain_set,
                  set, any}
       .merges_as(merge_action::set_string)
       .takes_value_at(2)
       .notifies(set_events),
     command_spec{"setex", 4, flag::write | flag::overwrite, setex, any}
       .merges_as(merge_action::set_string)
       .takes_value_at(3)
       .notifies("$set gexpire"),
     command_spec{"psetex", 4, flag::write | flag::overwrite, psetex, any}
       .merges_as(merge_action::set_string)
       .takes_value_at(3)
       .notifies("$set gexpire"),
     command_spec{"setnx", 3, flag::write, setnx, any}
       .takes_value_at(2)
       .notifies("$set"),
     command_spec{"getset", 3, flag::write, getset}.notifies("$set"),
     {"getdel", 2, flag::write | flag::never_grows, getdel},
     command_spec{"del", -2, flag::write | flag::per_key, del, any, all_keys}
       .merges_as(merge_action::delete_key),
     command_spec{"unlink", -2, flag::write | flag::per_key, del, any, all_keys}
       .merges_as(merge_action::delete_key),
     {"delifeq", 3, flag::write, delifeq},
     {"exists", -2, flag::per_key, exists, any, all_keys},
     {"touch", -2, flag::per_key, exists, any, all_keys},
     {"type", 2, flag::read, type, any},
     {"strlen", 2, flag::uses_parts, strlen},
     {"append", 3, flag::write | flag::uses_parts, append},
     {"getrange", 4, flag::uses_parts, getrange},
     {"substr", 4, flag::uses_parts, getrange},
     {"setrange", 4, flag::write | flag::uses_parts, setrange},
     {"object|encoding", 2, flag::hidden, encoding, any}});
}

} // namespace covey::core
