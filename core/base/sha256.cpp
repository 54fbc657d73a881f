#include "covey/core/base/sha256.hpp"

#include <algorithm>

// The EVP functions allocate and look up their provider for every digest, which
// costs more than hashing a key.
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/sha.h>

namespace covey::core {

sha256_digest sha256(std::initializer_list<std::string_view> parts) {
  SHA256_CTX context;
  SHA256_Init(&context);
  for (auto part : parts)
    SHA256_Update(&context, part.data(), part.size());
  sha256_digest result;
  SHA256_Final(reinterpret_cast<unsigned char*>(result.data()), &context);
  return result;
}

// RFC 2104.
sha256_digest hmac_sha256(std::string_view key, std::string_view message) {
  std::array<char, SHA256_CBLOCK> block{};
  if (key.size() > block.size())
    std::copy_n(sha256({key}).begin(), sizeof(sha256_digest), block.begin());
  else
    std::copy(key.begin(), key.end(), block.begin());
  auto hash_with = [&block](char pad, std::string_view text) {
    auto padded = block;
    for (auto& x : padded)
      x = static_cast<char>(x ^ pad);
    return sha256({{padded.data(), padded.size()}, text});
  };
  return hash_with(0x5c, view_of(hash_with(0x36, message)));
}

hex_sha256 hex_of_sha256(const sha256_digest& x) {
  constexpr std::string_view digits = "0123456789abcdef";
  hex_sha256 result;
  for (size_t i = 0; i < x.size(); ++i) {
    auto byte = static_cast<uint8_t>(x[i]);
    result[2 * i] = digits[byte / 16];
    result[2 * i + 1] = digits[byte % 16];
  }
  return result;
}

std::string sha256_hex(std::string_view text) {
  auto hex = hex_of_sha256(sha256({text}));
  return {hex.data(), hex.size()};
}

} // namespace covey::core
