// How wrong the clocks of the members are.

#pragma once

#include "covey/actors/node/node_context.hpp"

namespace covey {

/// How far the clock of a member, or of this node, is ahead of the date.
inline int64_t clock_ahead_us(const node_context& node, core::member_index m) {
  const auto& clocks = node.cluster.clocks;
  auto ours = node.machine_ahead_us();
  return m == node.self ? clocks.ahead(ours)
                        : clocks.ahead_of(clocks.time(ours), m);
}

} // namespace covey
