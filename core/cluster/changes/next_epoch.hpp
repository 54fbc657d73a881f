// Applies a change to an epoch.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"

namespace covey::core {

/// Pure. `from` is sound (`validate`); then `next` is, and so is what it will
/// be once its changes are finished, and it continues `from`. The replicas of a
/// change that starts are placed by `space`, and a new change must fit.
changed_epoch make_next(const epoch& from, const epoch_change& change,
                        const cluster_space& space = {});

/// As `make_next`, but cheap: it neither validates the epoch nor places data.
changed_epoch draft_next(const epoch& from, const epoch_change& change);

/// Removed members exit once they adopt `to`. If the voters that remain are no
/// majority of `from`, they could then never learn that `to` was chosen. In
/// that case, a removed `learner` must not adopt it before one of them has, and
/// they are returned. Otherwise the result is empty.
std::vector<member_index> must_adopt_first(const epoch& from, const epoch& to,
                                           member_index learner);

} // namespace covey::core
