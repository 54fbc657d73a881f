// Divides the leaderless slots by the sizes of the disks
// (docs/internals/design/scaling.md).

#pragma once

#include "covey/core/cluster/changes/disk_model.hpp"

namespace covey::core {

/// By member index: the ring shares with which no disk is crowded, or else the
/// fullest is least full, after the model's change. Only the members that are
/// `adjustable` get another share, and only if that helps clearly.
std::vector<uint32_t> shares_by_room(const disk_model& model,
                                     const cluster_space& space,
                                     const std::vector<bool>& adjustable);

/// A cheap test: false if `shares_by_room` would certainly change nothing.
bool may_need_other_shares(const epoch& x, const cluster_space& space);

/// `shares_by_room` for all members, or else their present shares if the
/// cluster version allows no others. The model has no active change.
std::vector<uint32_t> balanced_shares(const disk_model& model,
                                      const cluster_space& space);

} // namespace covey::core
