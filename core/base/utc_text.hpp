// Dates as text, in UTC.

#pragma once

#include <array>
#include <cstdint>
#include <ctime>
#include <string>

namespace covey::core {

/// `format` is that of strftime, for a result of fewer than 48 bytes.
inline std::string utc_text(std::time_t unix_s, const char* format) {
  std::tm parts{};
  ::gmtime_r(&unix_s, &parts);
  std::array<char, 48> text{};
  return {text.data(), std::strftime(text.data(), text.size(), format, &parts)};
}

/// For example "2024-02-29T23:59:58.007".
inline std::string utc_text_with_ms(uint64_t unix_ms) {
  return utc_text(static_cast<std::time_t>(unix_ms / 1000),
                  "%Y-%m-%dT%H:%M:%S.")
         + std::to_string(1000 + unix_ms % 1000).substr(1);
}

} // namespace covey::core
