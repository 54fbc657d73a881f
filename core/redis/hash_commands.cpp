// HGET, HSET and their like.

#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/collection_command.hpp"
#include "covey/core/redis/command_list.hpp"
#include "covey/core/values/reply_sink.hpp"

#include <cmath>

namespace covey::core {

namespace {

constexpr auto of_hash = value_kind::hash;

reply held(std::optional<std::string_view> x) {
  return x ? reply::bulk(std::string{*x}) : reply{};
}

reply hget(const command_call& x, collection_access& items) {
  return held(items.find(x.arguments[2]));
}

reply hmget(const command_call& x, collection_access& items) {
  // A large field may be named any number of times.
  constexpr size_t max_bytes = 32 << 20;
  size_t bytes = 0;
  reply_items result{x.sink, reply::kind::array, x.arguments.size() - 2};
  for (size_t i = 2; i < x.arguments.size(); ++i) {
    auto value = items.find(x.arguments[i]);
    bytes += value.value_or("").size();
    if (bytes > max_bytes)
      return reply::error("ERR the reply is too large: request fewer fields");
    result.add_optional(value);
  }
  return result.finish();
}

reply hgetall(const command_call& x, collection_access& items) {
  auto all = items.all();
  reply_items result{x.sink, reply::kind::map, 2 * all.size()};
  for (const auto& [field, value] : all) {
    result.add_bulk(field);
    result.add_bulk(value);
  }
  return result.finish();
}

reply hkeys(const command_call& x, collection_access& items) {
  return list_items(x, items, reply::kind::array, true);
}

reply hvals(const command_call& x, collection_access& items) {
  return list_items(x, items, reply::kind::array, false);
}

reply hlen(const command_call&, collection_access& items) {
  return reply::integer(static_cast<int64_t>(items.size()));
}

reply hexists(const command_call& x, collection_access& items) {
  return reply::integer(items.size_of(x.arguments[2]) ? 1 : 0);
}

reply hstrlen(const command_call& x, collection_access& items) {
  return reply::integer(
    static_cast<int64_t>(items.size_of(x.arguments[2]).value_or(0)));
}

reply hscan(const command_call& x, collection_access& items) {
  return scan_items(x, items, true);
}

reply hrandfield(const command_call& x, collection_access& items) {
  const auto& xs = x.arguments;
  auto with_values = xs.size() == 4 && lower(xs[3]) == "withvalues";
  return xs.size() > 3 && !with_values ? reply::error(syntax_error)
                                       : random_items(x, items, with_values);
}

/// Of HSET and HMSET: fields and values by turns.
reply set_fields(const command_call& x, collection_access& items,
                 const char* name) {
  const auto& xs = x.arguments;
  if (xs.size() % 2 != 0)
    return wrong_arity(name);
  int64_t fresh = 0;
  for (size_t i = 2; i < xs.size(); i += 2)
    fresh += items.put(xs[i], xs[i + 1]) ? 1 : 0;
  return reply::integer(fresh);
}

reply hset(const command_call& x, collection_access& items) {
  return set_fields(x, items, "hset");
}

reply hmset(const command_call& x, collection_access& items) {
  auto result = set_fields(x, items, "hmset");
  return result.is_error() ? result : reply::ok();
}

reply hsetnx(const command_call& x, collection_access& items) {
  const auto& xs = x.arguments;
  if (items.size_of(xs[2]))
    return reply::integer(0);
  items.put(xs[2], xs[3]);
  return reply::integer(1);
}

reply hdel(const command_call& x, collection_access& items) {
  return remove_items(x, items);
}

/// Stores what a number has become.
reply set_number(const command_call& x, collection_access& items,
                 std::string_view text, reply answer) {
  items.update(x.arguments[2], text);
  return answer;
}

reply hincrby(const command_call& x, collection_access& items) {
  auto found = items.find(x.arguments[2]);
  auto now = found ? to_integer(*found) : 0;
  auto by = to_integer(x.arguments[3]);
  if (!by)
    return reply::error(not_an_integer);
  if (!now)
    return reply::error("ERR hash value is not an integer");
  int64_t next = 0;
  if (__builtin_add_overflow(*now, *by, &next))
    return reply::error("ERR increment or decrement would overflow");
  return set_number(x, items, std::to_string(next), reply::integer(next));
}

reply hincrbyfloat(const command_call& x, collection_access& items) {
  auto found = items.find(x.arguments[2]);
  auto now = found ? to_real(std::string{*found}) : 0.0L;
  auto by = to_real(x.arguments[3]);
  if (!by)
    return reply::error("ERR value is not a valid float");
  if (std::isinf(*by))
    return reply::error("ERR value is NaN or Infinity");
  if (!now)
    return reply::error("ERR hash value is not a float");
  auto next = sum_of(*now, *by);
  return next ? set_number(x, items, *next, reply::bulk(*next))
              : reply::error("ERR increment would produce NaN or Infinity");
}

template <collection_function* Run>
reply on_hash(const command_call& x) {
  return on_collection(x, of_hash, Run);
}

} // namespace

void add_hash_commands(std::vector<value_command>& out) {
  namespace flag = command_flag;
  out.insert(
    out.end(),
    {{"hget", 3, flag::read, on_hash<hget>, of_hash},
     {"hmget", -3, flag::read, on_hash<hmget>, of_hash},
     {"hgetall", 2, flag::returns_reads, on_hash<hgetall>, of_hash},
     {"hkeys", 2, flag::read, on_hash<hkeys>, of_hash},
     {"hvals", 2, flag::read, on_hash<hvals>, of_hash},
     {"hlen", 2, flag::read, on_hash<hlen>, of_hash},
     {"hexists", 3, flag::read, on_hash<hexists>, of_hash},
     {"hstrlen", 3, flag::read, on_hash<hstrlen>, of_hash},
     {"hscan", -3, flag::read, on_hash<hscan>, of_hash},
     {"hrandfield", -2, flag::read, on_hash<hrandfield>, of_hash},
     command_spec{"hset", -4, flag::write, on_hash<hset>, of_hash}.merges_as(
       merge_action::set_fields),
     command_spec{"hmset", -4, flag::write, on_hash<hmset>, of_hash}
       .merges_as(merge_action::set_fields_ok)
       .notifies("hhset"),
     command_spec{"hsetnx", 4, flag::write, on_hash<hsetnx>, of_hash}.notifies(
       "hhset"),
     command_spec{"hdel", -3, flag::write | flag::takes_elements, on_hash<hdel>,
                  of_hash}
       .merges_as(merge_action::remove_fields),
     command_spec{"hincrby", 4, flag::write, on_hash<hincrby>, of_hash}
       .merges_as(merge_action::increment_field),
     {"hincrbyfloat", 4, flag::write, on_hash<hincrbyfloat>, of_hash}});
}

} // namespace covey::core
