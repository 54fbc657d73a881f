// Stores the limits of a node's configuration in the cluster.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"

namespace covey::core {

/// The part of `own` that would change the cluster's settings.
store_limits limits_to_store(const store_limits& own,
                             const cluster_settings& stored);

/// A node's limits that are below their defaults, and that the cluster lacks.
struct lowered_limits {
  cluster_settings values;
  cluster_settings defaults;
};

/// One member cannot lower a limit for all, so the cluster stores the highest
/// value of any member. `reports` has the lowered values of each.
store_limits highest_limits(const lowered_limits& own,
                            const std::vector<cluster_settings>& reports);

/// Applies the change to `next`. Returns the reason to refuse it, if any.
std::string change(epoch& next, const store_limits& x);

} // namespace covey::core
