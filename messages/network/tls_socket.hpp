// How OpenSSL uses the socket of a TLS session.

#pragma once

#include <openssl/bio.h>

namespace covey::network {

/// Unlike OpenSSL's own socket, it raises no SIGPIPE, and can skip a read that
/// would find nothing.
struct tls_socket {
  /// Null if there is no memory. This object outlives the result.
  BIO* open();

  int descriptor = -1;
  /// Whether a read that empties the socket sets `is_paused`.
  bool pauses = false;
  /// Reads find nothing, without a system call.
  bool is_paused = false;
  bool has_input_ended = false;
};

} // namespace covey::network
