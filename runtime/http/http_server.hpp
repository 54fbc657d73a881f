// A small HTTP server for a few readers: GET and HEAD, one request a
// connection, in a thread of its own.

#pragma once

#include "covey/messages/network/tls_context.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace covey::runtime {

struct http_request {
  struct basic_login {
    std::string user;
    std::string password;
  };

  /// Without the query.
  std::string path;
  /// The Host header; empty if there is none.
  std::string host;
  /// Of the client, without the port.
  std::string address;
  core::transport_identity transport;
  /// From a valid Authorization header (RFC 7617).
  std::optional<basic_login> login;
};

struct http_answer {
  unsigned status = 200;
  std::string type;
  std::string body;
};

struct http_server_config {
  /// A numeric address, or "localhost".
  std::string address = "127.0.0.1";
  /// 0: any that is free.
  uint16_t port = 0;
  /// Null: plain HTTP.
  network::tls_context_ptr tls;
  /// With one more, the oldest is cut off: so who asks and reads nothing keeps
  /// nobody out.
  size_t max_connections = 32;
  /// For everything: to ask, to be answered, to read the answer.
  std::chrono::milliseconds patience{10'000};
  size_t max_request_bytes = 8 << 10;
  /// What the server's thread calls now and then; may be empty.
  std::function<void()> tick;
  std::chrono::milliseconds tick_period{1'000};
};

class http_server {
public:
  /// May be called on any thread, also after the server is gone. The server's
  /// thread has the answer written.
  using reply = std::function<void(std::function<http_answer()> write)>;
  /// Called on the server's thread, which it must not block.
  using handler = std::function<void(const http_request&, reply)>;

  /// Null, and `error` says why, if it cannot listen.
  static std::unique_ptr<http_server> start(const http_server_config& config,
                                            handler handle, std::string& error);
  /// Cuts all connections off.
  ~http_server();

  uint16_t port() const;
  /// Runs `f` on the server's thread. Thread-safe.
  void post(std::function<void()> f);

private:
  struct impl;
  explicit http_server(std::unique_ptr<impl> x);
  std::unique_ptr<impl> impl_;
};

} // namespace covey::runtime
