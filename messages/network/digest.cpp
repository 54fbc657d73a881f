#include "covey/messages/network/digest.hpp"

#include <array>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/sha.h>

namespace covey::network {

std::string sha1(const std::string& text) {
  std::array<unsigned char, SHA_DIGEST_LENGTH> bytes{};
  EVP_Digest(text.data(), text.size(), bytes.data(), nullptr, EVP_sha1(),
             nullptr);
  std::string result;
  for (auto byte : bytes) {
    result += "0123456789abcdef"[byte >> 4];
    result += "0123456789abcdef"[byte & 15];
  }
  return result;
}

bool is_same_secret(const std::string& x, const std::string& y) {
  return x.size() == y.size()
         && CRYPTO_memcmp(x.data(), y.data(), x.size()) == 0;
}

} // namespace covey::network
