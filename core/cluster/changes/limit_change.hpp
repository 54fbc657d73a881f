// Stores the limits of a node's configuration in the cluster.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"

namespace covey::core {

/// The part of `own` that would change the cluster's settings.
store_limits limits_to_store(const store_limits& own,
                             const cluster_settings& stored);

/// Applies the change to `next`. Returns the reason to refuse it, if any.
std::string change(epoch& next, const store_limits& x);

} // namespace covey::core
