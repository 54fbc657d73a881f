// A blocking TCP connection, with or without TLS, that an interrupt ends.

#pragma once

#include "covey/client/connection/address.hpp"
#include "covey/messages/network/tls_context.hpp"

#include <chrono>

namespace covey::client {

/// A failure, a timeout or an interrupt closes the connection.
class blocking_connection {
public:
  /// How often a wait looks for an interrupt.
  static constexpr std::chrono::milliseconds wait_slice{200};

  /// `timeout` bounds each wait for the other end.
  explicit blocking_connection(std::chrono::seconds timeout)
    : timeout_(timeout) {}
  ~blocking_connection();
  blocking_connection(const blocking_connection&) = delete;
  blocking_connection& operator=(const blocking_connection&) = delete;

  /// `tls` is null for plaintext.
  bool connect(const node_address& to, const network::tls_context_ptr& tls);
  /// Only the first reason is kept.
  void close(std::string why);
  /// As `close`, but replaces an earlier reason.
  void fail(std::string why) {
    close({});
    error_ = std::move(why);
  }
  bool is_open() const {
    return socket_ >= 0;
  }
  const std::string& error() const {
    return error_;
  }

  void send_bytes(std::string_view bytes);
  /// The next bytes, valid until the next read; none if there are none within
  /// `wait`.
  std::string_view receive(std::chrono::milliseconds wait);
  /// Takes back the last `bytes` of the last `receive`.
  void unread(size_t bytes) {
    used_ -= bytes;
  }

protected:
  int descriptor() const {
    return socket_;
  }
  /// Runs the handshake. Without a session, closes the connection with `why`.
  void start_tls(std::unique_ptr<network::tls_session> session,
                 const std::string& why);
  /// Appends to the buffer what arrives within `wait`.
  void fill(std::chrono::milliseconds wait);

  std::string buffer_;
  size_t used_ = 0;

private:
  /// Waits up to `wait` for the socket after a step that could not proceed.
  void await(network::io_step step, std::chrono::milliseconds wait);
  network::io_step transfer(char* in, const char* out, size_t size,
                            size_t& moved);

  std::chrono::seconds timeout_;
  int socket_ = -1;
  std::unique_ptr<network::tls_session> tls_;
  std::string error_;
  /// The time spent waiting since the other end last made progress.
  std::chrono::milliseconds waited_{};
};

} // namespace covey::client
