// A blocking RESP2 connection, to Redis or to covey's Redis port.

#pragma once

#include "covey/client/migration/blocking_connection.hpp"
#include "covey/client/migration/source_tls.hpp"
#include "covey/core/redis/migration/translation.hpp"
#include "covey/core/values/reply.hpp"
#include "covey/messages/network/login_secret.hpp"

namespace covey::client {

using redis_command = core::migration::command;

struct redis_endpoint {
  node_address address;
  /// Without a password there is no login. The user may be empty.
  network::login_secret login{};
  /// For covey's port, and for a source. Both are null for plaintext.
  network::tls_context_ptr tls{};
  std::shared_ptr<const source_tls> foreign_tls{};
};

/// Parses redis[s]://[[USER]:PASSWORD@]HOST[:PORT]. If that fails, `error` says
/// why, without the password.
std::optional<redis_endpoint> parse_redis_url(std::string_view url,
                                              const network::tls_files& files,
                                              std::string& error);

/// Once the connection is closed, every reply is an error with the text of
/// `error`.
class redis_connection : public blocking_connection {
public:
  using blocking_connection::blocking_connection;

  /// Connects and logs in.
  bool open(const redis_endpoint& to);

  void send(const std::vector<redis_command>& commands);
  core::reply call(redis_command x);
  /// One reply for each command.
  std::vector<core::reply> pipeline(const std::vector<redis_command>& commands);
  /// Skips the empty lines with which Redis keeps a replica waiting.
  std::string read_line();
  /// For a subscriber. Nothing unless a reply begins within `wait`.
  std::optional<core::reply> next_reply(std::chrono::milliseconds wait);

private:
  core::reply read_reply(int depth);
};

} // namespace covey::client
