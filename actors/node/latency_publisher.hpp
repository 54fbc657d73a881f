// Publishes one worker's request latency to the rest of the node.

#pragma once

#include "covey/actors/node/cluster_signals.hpp"
#include "covey/actors/node/node_statistics.hpp"
#include "covey/core/cluster/rebalancing/slowdown.hpp"

#include <cstdint>

namespace covey {

class latency_publisher {
public:
  /// `least_copied_per_s`: as in gateway_config.
  explicit latency_publisher(uint64_t least_copied_per_s)
    : slowdown_(least_copied_per_s) {}

  void add(uint64_t latency_us) {
    slowdown_.answered(latency_us);
    ++samples_;
  }
  /// Updates the worker's percentiles, and signals if rebalancing slows its
  /// requests down.
  void tick(uint64_t now_us, node_counters& counters, move_signals& moves);

private:
  /// Counts one slow period for the node, however many workers notice it.
  void count_slow_period(bool is_slow, uint64_t now_us,
                         std::atomic<uint32_t>& count);

  core::slowdown slowdown_;
  /// Requests since `sampled_us_`.
  uint32_t samples_ = 0;
  uint64_t sampled_us_ = 0;
  /// Whether there have lately been too few requests for a percentile.
  bool is_idle_ = true;
  /// The node's count of slow periods, and when this worker saw it change.
  uint32_t slow_periods_ = 0;
  uint64_t counted_us_ = 0;
};

} // namespace covey
