// Slow, salted hashes of passwords, and random access keys.

#pragma once

#include "covey/core/cluster/access/access_policy.hpp"

#include <string>

namespace covey::network {

/// Throws std::runtime_error if OpenSSL fails.
core::access_key generate_access_key();

// Both take a noticeable part of a second: never call them on an event loop.

/// Draws a new salt. Throws std::runtime_error if OpenSSL fails.
core::password_hash hash_password(const std::string& password,
                                  uint32_t iterations
                                  = core::password_hash::usual_iterations);
bool is_password(const core::password_hash& hash, const std::string& password);

} // namespace covey::network
