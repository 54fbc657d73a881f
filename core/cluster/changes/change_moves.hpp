// What a change of the members will move, for whoever decides on it.

#pragma once

#include "covey/core/cluster/changes/cluster_space.hpp"
#include "covey/core/cluster/rebalancing/move_plan.hpp"
#include "covey/core/cluster/ring/epoch.hpp"

namespace covey::core {

/// What goes from one member to another.
struct move_size {
  uint32_t slots = 0;
  /// Replicas of linearizable partitions.
  uint32_t partitions = 0;
  /// Of keys and values.
  uint64_t bytes = 0;
};
using move_sizes = std::map<move_counts::key_type, move_size>;

/// What changes hands for the unfinished change of `member` in `x`, once those
/// before it are finished: summed up over all replication groups, and from
/// nobody in particular where the home that is displaced is gone. Empty if it
/// has none. Takes as long as two rings for each group do.
move_sizes moves_of_change(const epoch& x, const uuid& member,
                           const cluster_space& space = {});

/// The sums for the active change, without its slots. It builds no ring.
move_size size_of_active_change(const cluster_view& view,
                                const cluster_space& space);

} // namespace covey::core
