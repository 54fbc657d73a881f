// Slow, salted hashes of passwords, random secrets, and their encryption.

#pragma once

#include "covey/core/cluster/access/access_policy.hpp"

#include <optional>
#include <string>

namespace covey::network {

/// Throws std::runtime_error if OpenSSL fails.
core::access_key generate_access_key();

/// Of 32 hexadecimal digits, which need no escapes in a URL. Throws likewise.
std::string generate_password();

/// Throws likewise.
std::string secret_random_bytes(size_t size);

/// AES-256-GCM. `key` has 32 bytes, and must never encrypt another text. Throws
/// likewise.
std::string encrypt_once(std::string text, std::string_view key);
/// Nothing if the key is wrong or the bytes are damaged.
std::optional<std::string> decrypt(std::string_view bytes,
                                   std::string_view key);

// These take a noticeable part of a second: never call them on an event loop.

/// Returns 32 bytes. Throws std::runtime_error if OpenSSL fails.
std::string key_of_password(const std::string& password, std::string salt);

/// Draws a new salt. Throws std::runtime_error if OpenSSL fails.
core::password_hash hash_password(const std::string& password,
                                  uint32_t iterations
                                  = core::password_hash::usual_iterations);
bool is_password(const core::password_hash& hash, const std::string& password);

/// Encrypts and authenticates `text` (docs/internals/format/backup.md). Throws
/// std::runtime_error if OpenSSL fails.
std::string seal(std::string text, const std::string& password);
/// Nothing if the password is wrong or the bytes are damaged.
std::optional<std::string> unseal(const std::string& sealed,
                                  const std::string& password);

} // namespace covey::network
