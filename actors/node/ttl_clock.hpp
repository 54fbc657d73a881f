// The clock that new times to live count from.

#pragma once

#include "covey/actors/node/node_context.hpp"

namespace covey {

/// Later than `node.expired_us()` while clocks disagree and no majority tells
/// which is right, so that a wrong clock cannot shorten a time to live.
inline uint64_t ttl_start_us(const node_context& node) {
  auto ours_us = node.machine_ahead_us();
  return node.wall_us()
         + static_cast<uint64_t>(node.cluster.clocks.latest(ours_us));
}

/// How much later than `node.expired_us()` that is.
inline uint64_t clock_doubt_ms(const node_context& node) {
  const auto& clocks = node.cluster.clocks;
  auto ours_us = node.machine_ahead_us();
  auto doubt_us = clocks.latest(ours_us) - clocks.earliest(ours_us);
  return doubt_us > 0 ? static_cast<uint64_t>(doubt_us) / 1000 : 0;
}

} // namespace covey
