// TLS to the source of an import.

#pragma once

#include "covey/messages/network/tls_files.hpp"
#include "covey/messages/network/tls_session.hpp"

namespace covey::client {

/// Unlike covey's own nodes, a source may have only TLS 1.2, and a certificate
/// from a public CA, whose host name must therefore be checked.
class source_tls {
public:
  /// Without a CA file, trusts the system's CAs. `url_host` is the host that
  /// the user has named.
  source_tls(const network::tls_files& files, std::string url_host);

  /// What is wrong with the files; or empty.
  const std::string& error() const {
    return error_;
  }
  /// A session before its handshake, or null. The certificate must be for
  /// `host`, or for the URL's host name if `host` is an IP address.
  std::unique_ptr<network::tls_session> connect(int socket,
                                                const std::string& host) const;

private:
  network::ssl_ctx_ptr context_;
  std::string url_host_;
  std::string error_;
};

} // namespace covey::client
