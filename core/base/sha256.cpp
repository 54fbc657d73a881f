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

sha256_prefix::sha256_prefix(std::string_view text)
  : size_(text.size() - text.size() % SHA256_CBLOCK) {
  SHA256_CTX context;
  SHA256_Init(&context);
  SHA256_Update(&context, text.data(), size_);
  std::copy_n(context.h, state_.size(), state_.begin());
}

sha256_digest sha256_prefix::finish(std::string_view rest) const {
  SHA256_CTX context;
  SHA256_Init(&context);
  std::copy(state_.begin(), state_.end(), context.h);
  auto bits = uint64_t{size_} * 8;
  context.Nl = static_cast<SHA_LONG>(bits);
  context.Nh = static_cast<SHA_LONG>(bits >> 32);
  SHA256_Update(&context, rest.data(), rest.size());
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
  auto begin_with = [&block](char pad) {
    auto padded = block;
    for (auto& x : padded)
      x = static_cast<char>(x ^ pad);
    return sha256_prefix{{padded.data(), padded.size()}};
  };
  inner_ = begin_with(0x36);
  outer_ = begin_with(0x5c);
}

sha256_digest hmac_sha256(std::string_view key, std::string_view message) {
  return hmac_sha256_key{key}.sign(message);
}

hex_sha256 hex_of_sha256(const sha256_digest& x) {
  // Arithmetic, unlike a table, lets the compiler convert many bytes at once.
  auto digit = [](uint8_t n) {
    return static_cast<char>(n + (n < 10 ? '0' : 'a' - 10));
  };
  hex_sha256 result;
  for (size_t i = 0; i < x.size(); ++i) {
    auto byte = static_cast<uint8_t>(x[i]);
    result[2 * i] = digit(byte >> 4);
    result[2 * i + 1] = digit(byte & 15);
  }
  return result;
}

std::string sha256_hex(std::string_view text) {
  auto hex = hex_of_sha256(sha256({text}));
  return {hex.data(), hex.size()};
}

} // namespace covey::core
