#include "covey/messages/network/password.hpp"

#include "covey/messages/network/digest.hpp"

#include <openssl/evp.h>
#include <openssl/rand.h>
#include <stdexcept>

namespace covey::network {

namespace {

unsigned char* bytes_of(std::string& x) {
  return reinterpret_cast<unsigned char*>(x.data());
}

/// Empty if OpenSSL fails.
std::string derive_key(const std::string& password, std::string salt,
                       uint32_t iterations) {
  std::string key(core::password_hash::key_bytes, '\0');
  auto done = PKCS5_PBKDF2_HMAC(
    password.data(), static_cast<int>(password.size()), bytes_of(salt),
    static_cast<int>(salt.size()), static_cast<int>(iterations), EVP_sha256(),
    static_cast<int>(key.size()), bytes_of(key));
  return done == 1 ? key : std::string{};
}

} // namespace

core::password_hash hash_password(const std::string& password,
                                  uint32_t iterations) {
  core::password_hash result;
  result.iterations = iterations;
  result.salt.resize(core::password_hash::salt_bytes);
  if (RAND_bytes(bytes_of(result.salt), static_cast<int>(result.salt.size()))
      == 1)
    result.key = derive_key(password, result.salt, iterations);
  if (result.key.empty())
    throw std::runtime_error{"OpenSSL cannot hash the password"};
  return result;
}

bool is_password(const core::password_hash& hash, const std::string& password) {
  auto key = derive_key(password, hash.salt, hash.iterations);
  return !key.empty() && is_same_secret(key, hash.key);
}

} // namespace covey::network
