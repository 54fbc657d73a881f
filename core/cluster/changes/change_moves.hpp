// What a change of the members will move, for whoever decides on it.

#pragma once

#include "covey/core/cluster/rebalancing/move_plan.hpp"
#include "covey/core/cluster/ring/epoch.hpp"

namespace covey::core {

/// The slots that change hands for the unfinished change of `member` in `x`,
/// once those before it are finished: summed up over all replication groups,
/// and from nobody in particular where the home that is displaced is gone.
/// Empty if it has none. Takes as long as two rings for each group do.
move_counts moves_of_change(const epoch& x, const uuid& member);

} // namespace covey::core
