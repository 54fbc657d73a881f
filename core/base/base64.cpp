#include "covey/core/base/base64.hpp"

#include <absl/strings/escaping.h>

namespace covey::core {

std::string base64_encode(std::string_view bytes) {
  return absl::Base64Escape({bytes.data(), bytes.size()});
}

std::optional<std::string> base64_decode(std::string_view text) {
  std::string result;
  // Abseil also accepts spaces, missing padding and bits beyond the last byte.
  if (!absl::Base64Unescape({text.data(), text.size()}, &result)
      || base64_encode(result) != text)
    return std::nullopt;
  return result;
}

} // namespace covey::core
