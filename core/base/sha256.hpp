// SHA-256, and its HMAC.

#pragma once

#include <array>
#include <initializer_list>
#include <string_view>

namespace covey::core {

using sha256_digest = std::array<char, 32>;

inline std::string_view view_of(const sha256_digest& x) {
  return {x.data(), x.size()};
}

/// Of the concatenation.
sha256_digest sha256(std::initializer_list<std::string_view> parts);
sha256_digest hmac_sha256(std::string_view key, std::string_view message);

} // namespace covey::core
