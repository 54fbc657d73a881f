#include "covey/core/base/printable.hpp"

#include "covey/core/base/utf8.hpp"

#include <algorithm>
#include <cstdint>

namespace covey::core {

namespace {

size_t character_bytes(uint8_t lead) {
  return lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : lead >= 0x80 ? 2 : 1;
}

/// `x` is one valid character. UTF-8 sorts as its code points do.
bool changes_layout(std::string_view x) {
  return x < " " || (x > "~" && x < "\u00a0") // C0, DEL and C1
         || (x > "\u2027" && x < "\u202f")    // Separators and overrides
         || (x > "\u2065" && x < "\u206a");   // Isolates
}

} // namespace

std::string printable_text(std::string_view bytes, size_t max_bytes) {
  std::string result;
  while (!bytes.empty()) {
    auto character
      = bytes.substr(0, character_bytes(static_cast<uint8_t>(bytes.front())));
    auto is_valid = is_utf8(character);
    auto shown = is_valid && !changes_layout(character) ? character : "?";
    if (result.size() + shown.size() > max_bytes)
      break;
    result += shown;
    bytes.remove_prefix(is_valid ? character.size() : 1);
  }
  return result;
}

std::string escaped_text(std::string_view bytes) {
  // The length of the printable character that the bytes begin with, or 0.
  auto printable_length = [&bytes]() -> size_t {
    for (size_t n = 1; n <= std::min<size_t>(bytes.size(), 4); ++n)
      if (printable_text(bytes.substr(0, n), n) == bytes.substr(0, n))
        return n;
    return 0;
  };
  constexpr std::string_view digits = "0123456789abcdef";
  std::string result;
  while (!bytes.empty()) {
    auto length = printable_length();
    size_t byte = static_cast<unsigned char>(bytes.front());
    if (length == 0)
      result += {'\\', 'x', digits[byte >> 4], digits[byte & 0xf]};
    result += bytes.substr(0, length);
    bytes.remove_prefix(std::max<size_t>(length, 1));
  }
  return result;
}

} // namespace covey::core
