#include "covey/messages/network/digest.hpp"

#include <absl/strings/escaping.h>
#include <array>
#include <memory>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/sha.h>

namespace covey::network {

std::string sha1(std::string_view text) {
  std::array<unsigned char, SHA_DIGEST_LENGTH> bytes{};
  EVP_Digest(text.data(), text.size(), bytes.data(), nullptr, EVP_sha1(),
             nullptr);
  return absl::BytesToHexString(
    {reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

std::pair<std::string, std::string> md5_and_sha256(std::FILE* file) {
  auto digest = [file, start = std::ftell(file)](const EVP_MD* kind) {
    std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context{EVP_MD_CTX_new(),
                                                               EVP_MD_CTX_free};
    std::array<unsigned char, 16 << 10> bytes{};
    unsigned size = 0;
    if (context && EVP_DigestInit(context.get(), kind) == 1
        && std::fseek(file, start, SEEK_SET) == 0) {
      while (auto count = std::fread(bytes.data(), 1, bytes.size(), file))
        EVP_DigestUpdate(context.get(), bytes.data(), count);
      EVP_DigestFinal(context.get(), bytes.data(), &size);
    }
    return std::string{bytes.begin(), bytes.begin() + size};
  };
  return {digest(EVP_md5()), digest(EVP_sha256())};
}

bool is_same_secret(const std::string& x, const std::string& y) {
  return x.size() == y.size()
         && CRYPTO_memcmp(x.data(), y.data(), x.size()) == 0;
}

} // namespace covey::network
