// Places the replicas of a membership or replication change by room
// (docs/internals/design/scaling.md).

#pragma once

#include "covey/core/cluster/changes/disk_model.hpp"
#include "covey/core/cluster/changes/epoch_change.hpp"

namespace covey::core {

/// Ring shares that were planned for a change count only until that change
/// starts again, or is cancelled.
void drop_planned_shares(epoch& next);

/// Sets the ring shares and the partitions' places for a change that starts in
/// `next`, which is valid. Returns the refusal if `request` asks for a change
/// that cannot fit, now or after the changes that it waits for.
std::optional<changed_epoch> place_changes(const epoch& from,
                                           const epoch_change& request,
                                           const cluster_space& space,
                                           epoch& next);

} // namespace covey::core
