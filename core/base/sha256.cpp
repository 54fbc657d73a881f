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
hmac_sha256_key::hmac_sha256_key(std::string_view key) {
  std::array<char, SHA256_CBLOCK> block{};
  if (key.size() > block.size())
    std::copy_n(sha256({key}).begin(), sizeof(sha256_digest), block.begin());
  else
    std::copy(key.begin(), key.end(), block.begin());
  auto begin_with = [&block](char pad, state& out) {
    auto padded = block;
    for (auto& x : padded)
      x = static_cast<char>(x ^ pad);
    SHA256_CTX context;
    SHA256_Init(&context);
    SHA256_Update(&context, padded.data(), padded.size());
    std::copy_n(context.h, out.size(), out.begin());
  };
  begin_with(0x36, inner_);
  begin_with(0x5c, outer_);
}

sha256_digest hmac_sha256_key::sign(std::string_view message) const {
  auto finish = [](const state& begun, std::string_view text) {
    SHA256_CTX context;
    SHA256_Init(&context);
    std::copy(begun.begin(), begun.end(), context.h);
    // The number of bits that have been hashed.
    context.Nl = 8 * SHA256_CBLOCK;
    SHA256_Update(&context, text.data(), text.size());
    sha256_digest result;
    SHA256_Final(reinterpret_cast<unsigned char*>(result.data()), &context);
    return result;
  };
  return finish(outer_, view_of(finish(inner_, message)));
}

sha256_digest hmac_sha256(std::string_view key, std::string_view message) {
  return hmac_sha256_key{key}.sign(message);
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
