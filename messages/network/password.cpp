#include "covey/messages/network/password.hpp"

#include "covey/core/base/base64.hpp"
#include "covey/core/base/sha256.hpp"
#include "covey/messages/network/digest.hpp"

#include <memory>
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

// DO NOT CHANGE: backups depend on these.
constexpr uint32_t seal_iterations = 600'000;
constexpr size_t seal_salt_bytes = 16;
constexpr size_t seal_tag_bytes = 16;

/// AES-256-GCM in place. Each key is used once, so the nonce can be zero.
bool run_cipher(bool encrypts, std::string key, std::string& text,
                std::string& tag) {
  std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> owner{
    EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free};
  auto* x = owner.get();
  std::string nonce(12, '\0');
  auto pass_tag = [&](int how) {
    return EVP_CIPHER_CTX_ctrl(x, how, seal_tag_bytes, tag.data()) == 1;
  };
  auto size = 0;
  return x != nullptr && !key.empty()
         && EVP_CipherInit_ex(x, EVP_aes_256_gcm(), nullptr, bytes_of(key),
                              bytes_of(nonce), encrypts ? 1 : 0)
              == 1
         && EVP_CipherUpdate(x, bytes_of(text), &size, bytes_of(text),
                             static_cast<int>(text.size()))
              == 1
         && (encrypts || pass_tag(EVP_CTRL_GCM_SET_TAG))
         && EVP_CipherFinal_ex(x, bytes_of(text) + size, &size) == 1
         && (!encrypts || pass_tag(EVP_CTRL_GCM_GET_TAG));
}

} // namespace

std::string secret_random_bytes(size_t size) {
  std::string result(size, '\0');
  if (RAND_bytes(bytes_of(result), static_cast<int>(size)) != 1)
    throw std::runtime_error{"OpenSSL cannot generate random numbers"};
  return result;
}

std::string encrypt_once(std::string text, std::string_view key) {
  std::string tag(seal_tag_bytes, '\0');
  if (!run_cipher(true, std::string{key}, text, tag))
    throw std::runtime_error{"OpenSSL cannot encrypt"};
  return tag + text;
}

std::optional<std::string> decrypt(std::string_view bytes,
                                   std::string_view key) {
  if (bytes.size() < seal_tag_bytes)
    return std::nullopt;
  std::string tag{bytes.substr(0, seal_tag_bytes)};
  std::string text{bytes.substr(seal_tag_bytes)};
  if (!run_cipher(false, std::string{key}, text, tag))
    return std::nullopt;
  return text;
}

std::string key_of_password(const std::string& password, std::string salt) {
  auto result = derive_key(password, std::move(salt), seal_iterations);
  if (result.empty())
    throw std::runtime_error{"OpenSSL cannot derive a key"};
  return result;
}

std::string seal(std::string text, const std::string& password) {
  auto salt = secret_random_bytes(seal_salt_bytes);
  return salt + encrypt_once(std::move(text), key_of_password(password, salt));
}

std::optional<std::string> unseal(const std::string& sealed,
                                  const std::string& password) {
  if (sealed.size() < seal_salt_bytes)
    return std::nullopt;
  return decrypt(sealed.substr(seal_salt_bytes),
                 key_of_password(password, sealed.substr(0, seal_salt_bytes)));
}

std::string generate_password() {
  return core::sha256_hex(secret_random_bytes(32)).substr(0, 32);
}

core::access_key generate_access_key() {
  constexpr std::string_view base32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
  // The prefix tells the key apart from those of AWS.
  core::access_key result{"COVY", {}};
  for (auto c :
       secret_random_bytes(core::access_key::id_bytes - result.id.size()))
    result.id += base32[static_cast<uint8_t>(c) % base32.size()];
  result.secret = core::base64_encode(
    secret_random_bytes(core::access_key::secret_bytes / 4 * 3));
  return result;
}

core::password_hash hash_password(const std::string& password,
                                  uint32_t iterations) {
  core::password_hash result;
  result.iterations = iterations;
  result.salt = secret_random_bytes(core::password_hash::salt_bytes);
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
