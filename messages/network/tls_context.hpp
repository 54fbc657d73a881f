// What new TLS connections start from, always as the files say now.

#pragma once

#include "covey/messages/network/rejection_watch.hpp"
#include "covey/messages/network/tls_files.hpp"
#include "covey/messages/network/tls_options.hpp"
#include "covey/messages/network/tls_session.hpp"

#include <functional>
#include <memory>
#include <string>

namespace covey::network {

/// How the connections of one port differ from those of another.
struct tls_port {
  bool allows_tls12 = false;
  /// Both or neither may be empty.
  rejection_handler on_rejection;
  revocation_check is_revoked;
};

/// Thread-safe. Files that change are read again before the next connection,
/// so that replacing them (by rename) is all that a rotation takes.
class tls_context {
public:
  /// Told one line each time changed files turn out to be wrong.
  using warning = std::function<void(const std::string&)>;

  tls_context(tls_files files, tls_role role, warning warn = {},
              tls_options options = {});
  ~tls_context();
  tls_context(const tls_context&) = delete;
  tls_context& operator=(const tls_context&) = delete;

  /// A session before its handshake, with mutual authentication. Changed files
  /// that do not pass `check` are not used: what was read last is, and if there
  /// is none, the result is null and `error` one line.
  std::unique_ptr<tls_session> accept(int socket, std::string& error);
  std::unique_ptr<tls_session> connect(int socket, std::string& error);

  const tls_options& options() const;
  /// As `first_expiry_s`, for the files in use.
  uint64_t expiry_s();
  /// Whether clients that connect to `host` accept the certificate in use.
  bool is_valid_for(const std::string& host);

  /// `tell` gets one line about the new certificate each time changed files
  /// have been loaded.
  void on_reload(warning tell);
  /// A context that shares the loaded files and the options with this one.
  std::shared_ptr<tls_context> for_port(tls_port port) const;

private:
  struct impl;

  tls_context(std::shared_ptr<impl> shared, tls_port port);

  std::shared_ptr<impl> impl_;
  tls_port port_;
};

using tls_context_ptr = std::shared_ptr<tls_context>;

/// Null without files: no TLS.
tls_context_ptr make_tls_context(const tls_files& files, tls_role role,
                                 tls_context::warning warn = {},
                                 tls_options options = {});

} // namespace covey::network
