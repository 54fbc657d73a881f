// Case-insensitive names and decimal integers.

#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace covey::core {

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
  if (code != std::errc{} || stop != end)
    return std::nullopt;
  if (x.size() > 1 && x[x.front() == '-' ? 1 : 0] == '0')
    return std::nullopt;
  return result;
}

} // namespace covey::core
