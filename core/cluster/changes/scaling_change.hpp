// Changes of who scales the cluster, and of what is being done.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"

#include <string>

namespace covey::core {

/// Each changes `next`, and returns what is wrong, or nothing.
std::string change(epoch& next, const name_scaler& x);
std::string change(epoch& next, const pause_scaling& x);
std::string change(epoch& next, const order_scaling& x);
std::string change(epoch& next, const end_scaling& x);

/// Whether some nodes of the autoscaler's current step are not admitted yet.
bool awaits_ordered_nodes(const epoch& x);

/// Whether a new member is where the autoscaler has ordered one.
bool fulfils_order(const epoch& x, const member& who);

} // namespace covey::core
