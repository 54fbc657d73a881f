// Compares command names, which every request has, without regard to case.

#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace covey::core {

/// By byte. A lookup is cheaper than the two comparisons that it replaces.
inline constexpr auto lower_case_bytes = [] {
  std::array<uint8_t, 256> result{};
  for (size_t c = 0; c < result.size(); ++c)
    result[c] = static_cast<uint8_t>(c >= 'A' && c <= 'Z' ? c | 0x20U : c);
  return result;
}();

inline bool equals_in_any_case(std::string_view x, std::string_view y) {
  if (x.size() != y.size())
    return false;
  for (size_t i = 0; i < x.size(); ++i)
    if (lower_case_bytes[static_cast<uint8_t>(x[i])]
        != lower_case_bytes[static_cast<uint8_t>(y[i])])
      return false;
  return true;
}

} // namespace covey::core
