// SHA-256, and its HMAC.

#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

namespace covey::core {

using sha256_digest = std::array<char, 32>;
using hex_sha256 = std::array<char, 2 * sizeof(sha256_digest)>;

inline std::string_view view_of(const sha256_digest& x) {
  return {x.data(), x.size()};
}

/// Hashes the concatenation of `parts`.
sha256_digest sha256(std::initializer_list<std::string_view> parts);
sha256_digest hmac_sha256(std::string_view key, std::string_view message);

/// The hash of the whole blocks of 64 bytes with which several texts begin.
class sha256_prefix {
public:
  explicit sha256_prefix(std::string_view text = {});

  /// The bytes of that text which have been hashed.
  size_t size() const {
    return size_;
  }
  /// The hash of those bytes, followed by `rest`.
  sha256_digest finish(std::string_view rest) const;

private:
  std::array<uint32_t, 8> state_{};
  size_t size_;
};

/// A key with its two padded blocks hashed, which saves that for each message.
class hmac_sha256_key {
public:
  explicit hmac_sha256_key(std::string_view key = {});

  sha256_digest sign(std::string_view message) const {
    return outer_.finish(view_of(inner_.finish(message)));
  }

private:
  sha256_prefix inner_;
  sha256_prefix outer_;
};

/// Both return lowercase hexadecimal digits.
hex_sha256 hex_of_sha256(const sha256_digest& x);
std::string sha256_hex(std::string_view text);

} // namespace covey::core
