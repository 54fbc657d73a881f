// Rejects revoked certificates during the TLS handshake, and reports all that a
// port rejects.

#pragma once

#include "covey/core/cluster/access/permissions.hpp"

#include <functional>
#include <openssl/ssl.h>
#include <string>

namespace covey::network {

/// Gets the client's IP address and the reason, on the thread of the handshake.
/// The reason quotes the certificate's name, which nobody has verified.
using rejection_handler
  = std::function<void(const std::string& address, const std::string& reason)>;

/// Runs on the thread of the handshake.
using revocation_check = std::function<bool(const core::transport_identity&)>;

/// Calls `handler` if the handshake of this accepted connection fails because
/// the client's certificate is invalid, revoked or missing. Call it after
/// SSL_set_verify. The session must not be used if the result is false.
bool watch_rejections(SSL& session, const rejection_handler& handler,
                      const revocation_check& is_revoked);

} // namespace covey::network
