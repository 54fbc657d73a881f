// Reports the certificates that a port rejects during the TLS handshake.

#pragma once

#include <functional>
#include <openssl/ssl.h>
#include <string>

namespace covey::network {

/// Gets the client's IP address and the reason, on the thread of the handshake.
/// The reason quotes the certificate's name, which nobody has verified.
using rejection_handler
  = std::function<void(const std::string& address, const std::string& reason)>;

/// Calls `handler` if the handshake of this accepted connection fails because
/// the client's certificate is invalid or missing. Call it after
/// SSL_set_verify.
void watch_rejections(SSL& session, const rejection_handler& handler);

} // namespace covey::network
