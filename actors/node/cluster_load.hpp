// The members' loads and disks, and the sizes of the data, as this node last
// heard them.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/cluster/changes/cluster_space.hpp"
#include "covey/core/cluster/scaling/node_load.hpp"

namespace covey {

/// Empty if the node counts no data. The result is a few seconds old.
core::cluster_space cluster_space_of(const node_context& node,
                                     const core::cluster_view& view);

/// Of the members that hold slots, without the loads of their leaders.
std::vector<core::node_load> node_loads_of(const node_context& node,
                                           const core::cluster_view& view);

} // namespace covey
