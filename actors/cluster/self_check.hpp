// The part of the gossiper that measures this node's work and judges it.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/base/live_value.hpp"
#include "covey/core/cluster/gossip/membership.hpp"
#include "covey/core/cluster/gossip/self_diagnosis.hpp"

namespace covey {

struct self_check_config {
  /// A shorter delay never makes the node sick.
  core::live_value<uint32_t> min_delay_ms = 200;
  /// The period of the node's ticker.
  uint64_t tick_ms = 50;
};

class self_check {
public:
  /// A disk job hangs once it has run for longer than `hung_ms`.
  self_check(node_context_ptr node, const self_check_config& config,
             uint64_t hung_ms);

  /// Call it on every tick. `members` belongs to the epoch of `view`, and
  /// `now_ms` is on the actor system's clock.
  core::member_condition tick(const core::cluster_view& view,
                              const core::membership& members, uint64_t now_ms);

private:
  core::own_symptoms symptoms(const core::cluster_view& view, uint64_t now_ms);

  node_context_ptr node_;
  uint64_t hung_ms_;
  core::lateness_meter lateness_;
  core::self_diagnosis diagnosis_;
  /// The totals of the node's counters at the last tick.
  uint64_t lost_leaderships_;
  uint64_t isolated_ticks_;
};

} // namespace covey
