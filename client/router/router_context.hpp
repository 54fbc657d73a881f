// The settings and services that the parts of one router share.

#pragma once

#include "covey/client/connection/address.hpp"
#include "covey/client/connection/failover.hpp"
#include "covey/client/connection/retry_pause.hpp"
#include "covey/core/flow/share_limit.hpp"

#include <caf/actor_clock.hpp>

#include <vector>

namespace covey::client {

using router_time = caf::actor_clock::time_point;

struct router_config {
  /// The nodes to try first, in turn. At least one.
  std::vector<node_address> nodes;
  /// Learn the ring and use the homes. Otherwise use one of `nodes` at a time.
  bool by_slot = true;
  /// The preferred data centre, which LOCAL levels also mean. If it is empty,
  /// the first node that answers decides.
  std::string data_centre;
  failover_policy failover = failover_policy::when_gone;
  /// How often `failover_policy::nearest` measures round trips.
  std::chrono::milliseconds measure_every{10'000};
  /// Refuse here what an overloaded node would refuse anyway.
  bool hold_back = true;
  /// Program and version, for the nodes' logs.
  std::string agent = "covey";
  /// For `covey clients`; valid UTF-8.
  std::string name;
  uint64_t seed = 0;
  std::chrono::milliseconds dial_timeout{1500};
  std::chrono::milliseconds hello_timeout{1000};
  /// How often the clock of a node in use is read again.
  std::chrono::milliseconds clock_every{60'000};
  /// Between connection attempts, and between retries of a request.
  std::chrono::milliseconds back_off_least{50};
  std::chrono::milliseconds back_off_most{2000};
  /// The resolution of all timers.
  std::chrono::milliseconds tick{20};
  /// A node that answered `unavailable` comes last for this long.
  std::chrono::milliseconds avoidance{1000};
  /// The shortest hedging delay of a get. Zero disables hedging.
  std::chrono::milliseconds hedge_after{50};
  /// Requests that a node gets before it has answered any.
  size_t first_window = 1;
  /// A request that timed out stays in the send window until the node answers,
  /// or for this long.
  std::chrono::milliseconds overdue_patience{10'000};
  /// A node does not execute a put that it begins later than this, because the
  /// client may have retried the put on another node.
  std::chrono::milliseconds begins_within{2000};
  /// Calls that wait for credit or for a connection; more are `overloaded`.
  size_t max_waiting = 16'384;
  size_t max_waiting_bytes = 160 << 20;
  size_t max_burst_bytes = 256 << 10;
};

struct router_context {
  router_time now() const {
    return clock.now();
  }
  router_time after_backoff(uint32_t n) {
    return now()
           + retry_pause(n, config.back_off_least, config.back_off_most, rng);
  }
  /// Uniform in [0, 1).
  double draw() {
    return std::uniform_real_distribution<double>{}(rng);
  }

  const caf::actor_clock& clock;
  router_config config{};
  /// As configured, or that of the first node that answered.
  std::string local_data_centre{};
  std::mt19937_64 rng{};
  /// One call in ten may be retried or hedged. Source: the retry budgets of
  /// Finagle and of gRPC (A6).
  core::share_limit retry_budget{10, 100};
};

} // namespace covey::client
