// The socket of one connection, with or without TLS.

#pragma once

#include <cstdint>
#include <memory>
#include <openssl/ssl.h>
#include <string>
#include <string_view>

namespace covey::bench {

using tls_context = std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)>;

/// For a client with the files `client`.crt, `client`.key and ca.crt of
/// `folder`, as `covey certs` creates them.
tls_context make_tls_context(const std::string& folder,
                             const std::string& client);

/// A blocking connection to a port of 127.0.0.1. Failures throw.
class channel {
public:
  /// The connection is in plaintext if `tls` is null.
  channel(uint16_t port, SSL_CTX* tls);
  ~channel();

  channel(const channel&) = delete;
  channel& operator=(const channel&) = delete;

  int descriptor() const {
    return socket_;
  }

  void send(std::string_view bytes);

  /// Waits for input and appends it to `in`. A TLS record without data appends
  /// nothing. Returns false if the server has closed the connection.
  bool receive(std::string& in);

private:
  int socket_;
  std::unique_ptr<SSL, decltype(&SSL_free)> tls_{nullptr, &SSL_free};
};

} // namespace covey::bench
