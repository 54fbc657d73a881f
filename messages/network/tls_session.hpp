// TLS on one socket that does not block.

#pragma once

#include "covey/core/cluster/access/permissions.hpp"
#include "covey/messages/network/openssl_ptr.hpp"
#include "covey/messages/network/tls_socket.hpp"

#include <cstddef>
#include <string>

namespace covey::network {

/// Empty unless the subject has exactly one common name.
std::string common_name(X509& certificate);
/// Of a certificate that has been verified.
core::transport_identity identity_of(X509& certificate);

/// What became of a step.
enum class io_step {
  /// It moved bytes, or ended the handshake.
  done,
  /// Again, once the socket can be read or written; a write may have to wait
  /// for a read and the reverse.
  wants_read,
  wants_write,
  /// The connection is of no more use; orderly ends included.
  failed,
};

/// Used by one thread at a time. Does not own the socket.
class tls_session {
public:
  /// `ssl` knows which side it is.
  tls_session(ssl_ptr ssl, int socket);
  tls_session(const tls_session&) = delete;
  tls_session& operator=(const tls_session&) = delete;

  io_step shake_hands();
  /// Moves at most `size` bytes, at least one if done, and says how many.
  io_step read(void* buffer, size_t size, size_t& moved);
  io_step write(const void* bytes, size_t size, size_t& moved);
  /// From now on one system call reads all records that have arrived. After a
  /// call that has emptied the socket, `read` uses only what is buffered until
  /// `resume_socket`. The handshake must be over.
  void read_ahead();
  void resume_socket() {
    socket_.is_paused = false;
  }
  void pause_socket() {
    socket_.is_paused = true;
  }
  /// Whether bytes were received and not read. The socket does not show them.
  bool has_buffered_input() const;
  /// Whether `read` would certainly want to wait for the socket.
  bool is_drained() const {
    return socket_.is_paused && !has_buffered_input();
  }
  /// The peer may end its output without saying so in TLS. Only for protocols
  /// that notice a truncated message themselves.
  void allow_unannounced_end();
  /// Whether a read has failed only because the peer has ended its output.
  bool has_input_ended() const;
  /// Tells the peer that no more comes, as far as that needs no waiting.
  void close();
  /// What the finished handshake has proved about the other end.
  core::transport_identity peer() const;
  /// Why a step failed, in OpenSSL's words; empty after an orderly end.
  const std::string& reason() const {
    return reason_;
  }

  /// Of an accepted connection: it continues without TLS if the client's first
  /// byte does not start a handshake.
  bool allows_plaintext = false;

private:
  io_step result_of(int code);

  tls_socket socket_;
  ssl_ptr ssl_;
  std::string reason_;
};

} // namespace covey::network
