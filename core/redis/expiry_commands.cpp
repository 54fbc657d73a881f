// EXPIRE, TTL and their like.

#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/command_list.hpp"
#include "covey/core/redis/expiry_conditions.hpp"
#include "covey/core/redis/keyspace_events.hpp"

namespace covey::core {

std::optional<int64_t> expiry(std::string_view unit, std::string_view text,
                              uint64_t now_ms) {
  auto number = to_integer(text);
  if (!number || *number <= 0)
    return std::nullopt;
  auto result = *number;
  if ((unit == "ex" || unit == "exat")
      && __builtin_mul_overflow(result, int64_t{1000}, &result))
    return std::nullopt;
  if ((unit == "ex" || unit == "px")
      && __builtin_add_overflow(result, static_cast<int64_t>(now_ms), &result))
    return std::nullopt;
  return result;
}

namespace {

/// `scale`: milliseconds of a unit; `base`: since when they count.
reply expire(const command_call& x, int64_t scale, int64_t base_ms) {
  auto name = lower(x.arguments.front());
  expiry_conditions only;
  if (auto why = only.read(x.arguments, x.arguments.size()); !why.empty())
    return reply::error(std::move(why));
  auto at_ms = to_integer(x.arguments[2]);
  if (!at_ms)
    return reply::error(not_an_integer);
  if (__builtin_mul_overflow(*at_ms, scale, &*at_ms)
      || __builtin_add_overflow(*at_ms, base_ms, &*at_ms))
    return reply::error("ERR invalid expire time in '" + name + "' command");
  if (!only.hold(x.state.expires_at_ms, *at_ms))
    return reply::integer(0);
  if (!x.state.value)
    return reply::integer(0);
  // A date has passed only if it has on the earliest clock.
  auto passed_ms
    = x.context.now_ms - (base_ms == 0 ? x.context.clock_doubt_ms : 0);
  if (*at_ms <= static_cast<int64_t>(passed_ms))
    x.state.remove();
  else
    x.state.set_expiry(static_cast<uint64_t>(*at_ms));
  return reply::integer(1);
}

int64_t now_of(const command_call& x) {
  return static_cast<int64_t>(x.context.now_ms);
}

reply expire_s(const command_call& x) {
  return expire(x, 1000, now_of(x));
}

reply expire_ms(const command_call& x) {
  return expire(x, 1, now_of(x));
}

reply expireat_s(const command_call& x) {
  return expire(x, 1000, 0);
}

reply expireat_ms(const command_call& x) {
  return expire(x, 1, 0);
}

reply persist(const command_call& x) {
  if (!x.state.value || x.state.expires_at_ms == 0)
    return reply::integer(0);
  x.state.set_expiry(0);
  return reply::integer(1);
}

/// -2: there is no value, -1: it does not expire.
reply time_left(const command_call& x, bool in_seconds, bool from_now) {
  if (!x.state.value)
    return reply::integer(-2);
  if (x.state.expires_at_ms == 0)
    return reply::integer(-1);
  auto ms
    = static_cast<int64_t>(x.state.expires_at_ms) - (from_now ? now_of(x) : 0);
  ms = ms < 0 ? 0 : ms;
  return reply::integer(in_seconds ? (ms + 500) / 1000 : ms);
}

reply ttl(const command_call& x) {
  return time_left(x, true, true);
}

reply pttl(const command_call& x) {
  return time_left(x, false, true);
}

reply expiretime(const command_call& x) {
  return time_left(x, true, false);
}

reply pexpiretime(const command_call& x) {
  return time_left(x, false, false);
}

/// GETEX: a get that may change the expiry.
reply getex(const command_call& x) {
  const auto& xs = x.arguments;
  auto result = x.state.value ? reply::bulk(*x.state.value) : reply{};
  if (xs.size() == 2)
    return result;
  auto option = lower(xs[2]);
  if (xs.size() == 3 && option == "persist") {
    if (x.state.value && x.state.expires_at_ms != 0)
      x.state.set_expiry(0);
    return result;
  }
  if (xs.size() != 4
      || (option != "ex" && option != "px" && option != "exat"
          && option != "pxat"))
    return reply::error(syntax_error);
  if (!x.state.value)
    return result;
  if (!to_integer(xs[3]))
    return reply::error(not_an_integer);
  auto at_ms = expiry(option, xs[3], x.context.now_ms);
  if (!at_ms)
    return reply::error("ERR invalid expire time in 'getex' command");
  x.state.set_expiry(static_cast<uint64_t>(*at_ms));
  return result;
}

} // namespace

void add_expiry_commands(std::vector<value_command>& out) {
  namespace flag = command_flag;
  out.insert(
    out.end(),
    {command_spec{"expire", -3, flag::write, expire_s, std::nullopt}
       .merges_as(merge_action::set_expiry)
       .notifies("gexpire"),
     command_spec{"pexpire", -3, flag::write, expire_ms, std::nullopt}
       .merges_as(merge_action::set_expiry)
       .notifies("gexpire"),
     command_spec{"expireat", -3, flag::write, expireat_s, std::nullopt}
       .merges_as(merge_action::set_expiry)
       .notifies("gexpire"),
     command_spec{"pexpireat", -3, flag::write, expireat_ms, std::nullopt}
       .merges_as(merge_action::set_expiry)
       .notifies("gexpire"),
     command_spec{"persist", 2, flag::write, persist, std::nullopt}
       .merges_as(merge_action::set_expiry)
       .notifies("gpersist"),
     {"ttl", 2, flag::read, ttl, std::nullopt},
     {"pttl", 2, flag::read, pttl, std::nullopt},
     {"expiretime", 2, flag::read, expiretime, std::nullopt},
     {"pexpiretime", 2, flag::read, pexpiretime, std::nullopt},
     command_spec{"getex", -2, flag::write | flag::no_batch, getex}
       .merges_as(merge_action::get_and_expire)
       .notifies(getex_events)});
}

} // namespace covey::core
