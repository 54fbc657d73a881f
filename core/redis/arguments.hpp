// Reading the arguments of commands as Redis does.

#pragma once

#include "covey/core/base/text.hpp"
#include "covey/core/redis/value_command.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace covey::core {

inline constexpr const char* not_an_integer
  = "ERR value is not an integer or out of range";
inline constexpr const char* syntax_error = "ERR syntax error";
inline constexpr const char* wrong_kind
  = "WRONGTYPE Operation against a key holding the wrong kind of value";

/// The whole text as a number; nothing if it is none.
std::optional<long double> to_real(std::string_view x);
/// "10.5", "3", never "1e3"; nothing if it is no number.
std::optional<std::string> sum_of(long double x, long double y);

/// When something expires, of "ex", "px", "exat" or "pxat" and its number, in
/// milliseconds since 1970. Nothing if that is no time, or before 1970.
std::optional<int64_t> expiry(std::string_view unit, std::string_view text,
                              uint64_t now_ms);

/// The offset and length that GETRANGE selects in a string of `size` bytes.
inline std::pair<size_t, size_t> string_range(int64_t first, int64_t last,
                                              size_t size) {
  auto end = static_cast<int64_t>(size);
  // A position before the string means its first byte.
  auto place = [end](int64_t i) {
    return std::max<int64_t>(i < 0 ? end + i : i, 0);
  };
  auto from = place(first);
  auto to = std::min(place(last), end - 1);
  if (from > to || (first < 0 && last < 0 && first > last))
    return {0, 0};
  return {from, to - from + 1};
}

} // namespace covey::core
