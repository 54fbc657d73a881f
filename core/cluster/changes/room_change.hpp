// The changes that nodes propose for lack of disk space.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"

namespace covey::core {

/// Each applies the change to `next`, and returns the reason to refuse it.
std::string change(epoch& next, const postpone_change& x);
std::string change(epoch& next, const adjust_ring_shares& x);

} // namespace covey::core
