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

} // namespace covey::core
