// The changes that nodes propose for lack of disk space.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"

namespace covey::core {

/// Each applies the change to `next`, and returns the reason to refuse it.
std::string change(epoch& next, const postpone_change& x);
std::string change(epoch& next, const adjust_ring_shares& x);

/// Cancels a change of ring shares that names this member, so that the member
/// can have a change of its own. The balancer asks for the shares again.
void drop_share_change(epoch& next, const uuid& id);

} // namespace covey::core
