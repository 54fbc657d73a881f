// INCR and its like.

#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/command_list.hpp"

#include <cerrno>
#include <cmath>
#include <cstdio>
#include <cstdlib>

namespace covey::core {

std::optional<long double> to_real(std::string_view argument) {
  std::string x{argument};
  char* end = nullptr;
  errno = 0;
  auto result = std::strtold(x.c_str(), &end);
  // The whole text, and neither a space before it nor a zero byte in it.
  if (x.empty() || std::isspace(static_cast<unsigned char>(x.front())) != 0
      || end != x.c_str() + x.size() || std::isnan(result) || errno == ERANGE)
    return std::nullopt;
  return result;
}

std::optional<std::string> sum_of(long double x, long double y) {
  auto sum = x + y;
  if (std::isnan(sum) || std::isinf(sum))
    return std::nullopt;
  char text[5120];
  auto n = std::snprintf(text, sizeof(text), "%.17Lf", sum);
  std::string result{text, static_cast<size_t>(n)};
  while (result.back() == '0')
    result.pop_back();
  if (result.back() == '.')
    result.pop_back();
  return result == "-0" ? "0" : result;
}

namespace {

reply add(const command_call& x, int64_t by) {
  auto now = x.state.value ? to_integer(*x.state.value) : 0;
  if (!now)
    return reply::error(not_an_integer);
  int64_t next = 0;
  if (__builtin_add_overflow(*now, by, &next))
    return reply::error("ERR increment or decrement would overflow");
  x.state.keep(std::to_string(next));
  return reply::integer(next);
}

reply incr(const command_call& x) {
  return add(x, 1);
}

reply decr(const command_call& x) {
  return add(x, -1);
}

reply incrby(const command_call& x) {
  auto by = to_integer(x.arguments[2]);
  return by ? add(x, *by) : reply::error(not_an_integer);
}

reply decrby(const command_call& x) {
  auto by = to_integer(x.arguments[2]);
  if (!by)
    return reply::error(not_an_integer);
  if (*by == INT64_MIN)
    return reply::error("ERR decrement would overflow");
  return add(x, -*by);
}

reply incrbyfloat(const command_call& x) {
  // Of all commands this one looks at the value before its argument.
  if (x.state.value && x.state.kind() != value_kind::string)
    return reply::error(wrong_kind);
  x.state.load();
  auto now = x.state.value ? to_real(*x.state.value) : 0.0L;
  auto by = to_real(x.arguments[2]);
  if (!now || !by)
    return reply::error("ERR value is not a valid float");
  auto next = sum_of(*now, *by);
  if (!next)
    return reply::error("ERR increment would produce NaN or Infinity");
  x.state.keep(std::move(*next));
  return reply::bulk(*x.state.value);
}

} // namespace

void add_number_commands(std::vector<value_command>& out) {
  namespace flag = command_flag;
  out.insert(out.end(),
             {command_spec{"incr", 2, flag::write, incr}
                .merges_as(merge_action::increment_string)
                .notifies("$incrby"),
              command_spec{"decr", 2, flag::write, decr}
                .merges_as(merge_action::increment_string)
                .notifies("$incrby"),
              command_spec{"incrby", 3, flag::write, incrby}.merges_as(
                merge_action::increment_string),
              command_spec{"decrby", 3, flag::write, decrby}
                .merges_as(merge_action::increment_string)
                .notifies("$incrby"),
              {"incrbyfloat", 3, flag::write, incrbyfloat, std::nullopt}});
}

} // namespace covey::core
