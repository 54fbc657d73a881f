// A blocking RESP2 connection, to Redis or to covey's Redis port.

#pragma once

#include "covey/client/connection/address.hpp"
#include "covey/core/migration/translation.hpp"
#include "covey/core/types/reply.hpp"
#include "covey/messages/network/login_secret.hpp"
#include "covey/messages/network/tls_context.hpp"

#include <chrono>

namespace covey::client {

using redis_command = core::migration::command;

struct redis_endpoint {
  node_address address;
  /// Without a password there is no login. The user may be empty.
  network::login_secret login{};
  /// Null: plaintext.
  network::tls_context_ptr tls{};
};

/// Parses redis://[[USER]:PASSWORD@]HOST[:PORT]. If that fails, `error` says
/// why, without the password.
std::optional<redis_endpoint> parse_redis_url(std::string_view url,
                                              std::string& error);

/// A failure, a timeout or an interrupt closes the connection. Every reply is
/// then an error with the text of `error`.
class redis_connection {
public:
  /// `timeout` bounds each wait for the other end.
  explicit redis_connection(std::chrono::seconds timeout) : timeout_(timeout) {}
  ~redis_connection();
  redis_connection(const redis_connection&) = delete;
  redis_connection& operator=(const redis_connection&) = delete;

  /// Connects and logs in.
  bool open(const redis_endpoint& to);
  /// Only the first reason is kept.
  void close(std::string why);
  bool is_open() const {
    return socket_ >= 0;
  }
  const std::string& error() const {
    return error_;
  }

  void send(const std::vector<redis_command>& commands);
  core::reply call(redis_command x);
  /// One reply for each command.
  std::vector<core::reply> pipeline(const std::vector<redis_command>& commands);
  /// Skips the empty lines with which Redis keeps a replica waiting.
  std::string read_line();
  /// The next bytes, valid until the next read; none if there are none within
  /// `wait`.
  std::string_view receive(std::chrono::milliseconds wait);
  /// Takes back the last `bytes` of the last `receive`.
  void unread(size_t bytes) {
    used_ -= bytes;
  }

private:
  using clock = std::chrono::steady_clock;

  /// Waits up to `wait` for the socket after a step that could not proceed.
  void await(network::io_step step, std::chrono::milliseconds wait);
  network::io_step transfer(char* in, const char* out, size_t size,
                            size_t& moved);
  /// Appends to the buffer what arrives within `wait`.
  void fill(std::chrono::milliseconds wait);
  core::reply read_reply(int depth);

  std::chrono::seconds timeout_;
  int socket_ = -1;
  std::unique_ptr<network::tls_session> tls_;
  std::string error_;
  std::string buffer_;
  size_t used_ = 0;
  /// The time spent waiting since the other end last made progress.
  clock::duration waited_{};
};

} // namespace covey::client
