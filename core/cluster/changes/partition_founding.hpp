// Places new partitions, and names their first voters.

#pragma once

#include "covey/core/cluster/changes/cluster_space.hpp"

namespace covey::core {

/// Gives an instance, places and founders to the first keyspace that awaits
/// them, and places the target of a new split. `x` is valid.
void found_partitions(epoch& x, const cluster_space& space);

} // namespace covey::core
