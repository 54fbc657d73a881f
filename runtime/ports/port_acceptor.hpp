// Spreads the connections of a port over the workers.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/messages/handles.hpp"
#include "covey/runtime/ports/port_protocol.hpp"
#include "covey/runtime/workers/connection_balance.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/detail/socket_guard.hpp>

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

namespace covey::runtime {

/// A message for the broker that serves the connection.
struct accepted_client {
  std::shared_ptr<caf::detail::socket_guard> socket;
  uint64_t id = 0;
  /// Counts against the limit until it is destroyed. Null if the node is
  /// full.
  std::shared_ptr<void> admission;
  /// The node has `max_clients` connections already.
  bool is_extra = false;
  int listener = -1;
  /// If the node is full: the brokers that have not tried to make room yet.
  std::vector<caf::actor> other_brokers;
};

/// Numbers the clients of a node, and limits their number. Only for the thread
/// that listens.
class port_acceptor {
public:
  /// Client IDs of different members differ, and fit into 53 bits.
  port_acceptor(worker_actors brokers, const port_config& config,
                const node_context_ptr& node);

  /// Takes over `socket`.
  void accept(int socket, int listener);

private:
  worker_actors brokers_;
  core::live_value<size_t> max_clients_;
  bool takes_extra_clients_;
  connection_balance balance_;
  std::shared_ptr<std::atomic<size_t>> clients_
    = std::make_shared<std::atomic<size_t>>(0);
  uint64_t last_id_;
};

} // namespace covey::runtime

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::runtime::accepted_client)
