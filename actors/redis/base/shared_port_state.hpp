// What the workers of a Redis port share without messages.

#pragma once

#include "covey/actors/node/guarded.hpp"
#include "covey/actors/redis/base/known_subscribers.hpp"
#include "covey/core/cluster/access/login_limiter.hpp"
#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/flow/budget_share.hpp"
#include "covey/core/flow/user_accounts.hpp"
#include "covey/core/redis/pubsub/subscription_quota.hpp"
#include "covey/core/redis/script_cache.hpp"

#include <atomic>
#include <memory>
#include <vector>

namespace covey::redis {

struct login_limits {
  /// The same limits as the authenticator has.
  core::login_limiter file_guesses{10, 5'000};
  core::login_limiter log_lines{30, 1'000};
};

/// Thread-safe. Only logins, changes of subscriptions and new scripts take a
/// lock.
struct shared_port_state {
  shared_port_state(uint32_t workers, uint64_t client_bytes,
                    uint64_t message_bytes,
                    const core::live_value<uint64_t>& max_clients)
    : client_buffers(
      std::make_shared<core::node_budget>(client_bytes, workers)),
      unsent_messages(
        std::make_shared<core::node_budget>(message_bytes, workers)),
      has_subscribers(workers), cluster_ports(core::max_members),
      users(core::user_accounts{max_clients}) {}

  const std::shared_ptr<core::node_budget> client_buffers;
  const std::shared_ptr<core::node_budget> unsent_messages;
  /// Of each worker's table for CLIENT TRACKING. Set before the workers start.
  size_t tracking_table_bytes = 64 << 20;
  /// By worker.
  std::vector<std::atomic<bool>> has_subscribers;
  const std::shared_ptr<known_subscribers> subscribers
    = std::make_shared<known_subscribers>();
  /// This node's announced port for cluster clients, or 0, and whether the
  /// cluster map of the main port names such ports. Set before the workers
  /// start.
  uint16_t cluster_port = 0;
  bool advertises_cluster_ports = false;
  /// Those of the other members; 0: none is known.
  std::vector<std::atomic<uint16_t>> cluster_ports;
  /// Connections in MONITOR, and connections with CLIENT TRACKING.
  std::atomic<uint32_t> monitors{0};
  std::atomic<uint32_t> tracking_clients{0};
  std::atomic<size_t> monitor_transit_bytes{0};
  /// Increases whenever `scripts` may have lost an entry.
  std::atomic<uint64_t> scripts_version{0};
  alignas(64) guarded<core::script_cache> scripts;
  guarded<core::subscription_quota> subscriptions;
  guarded<login_limits> logins;
  guarded<core::user_accounts> users;
};

} // namespace covey::redis
