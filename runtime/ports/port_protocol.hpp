// What a protocol gives the broker of its port
// (docs/internals/design/ports.md).

#pragma once

#include "covey/actors/node/clients/client_registry.hpp"
#include "covey/actors/ports/port_session.hpp"
#include "covey/core/base/live_value.hpp"
#include "covey/core/cluster/access/permissions.hpp"
#include "covey/messages/network/tls_context.hpp"

#include <caf/detail/socket_guard.hpp>

#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace covey::runtime {

/// The same for all workers of a port.
struct port_config {
  /// Names the port in logs and in the list of clients. It is a literal.
  const char* protocol = "";
  /// The listening socket. It outlives the broker, so new connections wait in
  /// its backlog during a restart.
  int socket = -1;
  std::optional<caf::detail::socket_guard> socket_owner;
  /// Further listening sockets, whose clients share the limits.
  std::vector<int> other_sockets;
  std::deque<caf::detail::socket_guard> other_socket_owners;
  /// Null: plain connections.
  network::tls_context_ptr tls;
  /// limits.client-answer-mb.
  uint64_t client_answer_bytes = 16 << 20;
  core::live_value<size_t> max_clients = 10'000;
  /// limits.value-bytes, for the connections that open from now on.
  core::live_value<size_t> max_value_bytes = 1 << 20;
  /// runtime.connection-group.
  uint32_t connection_group = 1;
  /// Whether the protocol is also offered clients with `is_extra`.
  bool takes_extra_clients = false;
  /// 0: clients may be silent for as long as they like.
  core::live_value<uint64_t> idle_ms = 0;
  /// security.login-timeout-s.
  std::chrono::milliseconds login_timeout{};
  std::shared_ptr<client_registry> clients;
};

struct new_client {
  /// Unique within the cluster's ports of this protocol.
  uint64_t id = 0;
  std::string address;
  /// The port has `max_clients` connections already. Further ones are for users
  /// other than the one that holds the rest.
  bool is_extra = false;
  /// For `port_session::services`.
  std::function<void()> on_output;
  /// The listening socket that has accepted the client.
  int listener = -1;
};

/// One worker's part of a port. Only that worker's thread calls it.
class port_protocol {
public:
  virtual ~port_protocol() = default;

  /// Null rejects the client.
  virtual std::shared_ptr<port_session> open_session(new_client client) = 0;
  /// Called once for each rejected client. Returns what is sent to it.
  virtual std::string reject_client() = 0;
  /// The TLS handshake of a session from `open_session` has ended.
  virtual void identify(port_session& session,
                        const core::transport_identity& peer)
    = 0;
  /// Called before sessions are given input.
  virtual void refresh() = 0;
  /// Sends what the protocol has collected while the broker has handled a
  /// message. Returns true if sessions may have new output because of that.
  virtual bool send_collected() = 0;
  /// The broker has nothing more to send, and has this many connections.
  virtual void end_turn(size_t connections) = 0;
};

} // namespace covey::runtime
