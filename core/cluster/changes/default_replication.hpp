// A replication that no setting has chosen follows the cluster up to three
// members. It is never lowered.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"

#include <set>
#include <string>

namespace covey::core {

inline constexpr uint32_t default_replicas = 3;

/// Whether `ks` can be marked as having a default replication in `x`.
bool may_grow(const keyspace& ks, const epoch& x);

/// For the first epoch of a new cluster that has a version. `names` are the
/// configured keyspaces without a replication setting.
void mark_default_replications(epoch& x, const std::set<std::string>& names);

/// Whether `grow_replication` would succeed.
bool is_growth_due(const epoch& x);

std::string change(epoch& next, const grow_replication& x);

} // namespace covey::core
