// Reading the arguments of commands as Redis does.

#pragma once

#include "covey/core/redis/value_command.hpp"

#include <charconv>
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

inline std::string lower(std::string_view x) {
  std::string result{x};
  for (auto& c : result)
    if (c >= 'A' && c <= 'Z')
      c = static_cast<char>(c + ('a' - 'A'));
  return result;
}

/// One spelling for each number: no plus sign, no spaces, no leading zeros.
inline std::optional<int64_t> to_integer(std::string_view x) {
  int64_t result = 0;
  const auto* end = x.data() + x.size();
  auto [stop, code] = std::from_chars(x.data(), end, result);
  if (code != std::errc{} || stop != end || std::to_string(result) != x)
    return std::nullopt;
  return result;
}

/// The whole text as a number; nothing if it is none.
std::optional<long double> to_real(const std::string& x);
/// "10.5", "3", never "1e3"; nothing if it is no number.
std::optional<std::string> sum_of(long double x, long double y);

/// When something expires, of "ex", "px", "exat" or "pxat" and its number, in
/// milliseconds since 1970. Nothing if that is no time, or before 1970.
std::optional<int64_t> expiry(std::string_view unit, std::string_view text,
                              uint64_t now_ms);

} // namespace covey::core
