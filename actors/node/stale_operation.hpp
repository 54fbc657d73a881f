// Whether an operation was planned for replicas that have changed since.

#pragma once

#include "covey/core/cluster/ring/cluster_view.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/messages/replica_operations.hpp"

#include <algorithm>
#include <cstdint>

namespace covey {

/// True if the replicas of any slot of `op` have changed since its epoch.
/// `keyspace` is the operation's keyspace in `view`.
inline bool is_stale(const replica_op& op, const core::cluster_view& view,
                     const core::placed_keyspace& keyspace) {
  if (op.epoch == view.id())
    return false;
  uint32_t last = op.slot;
  if (const auto* scan = op.find<replica_scan>())
    last = std::min<uint32_t>(scan->last_slot, core::slot_count - 1);
  for (uint32_t slot = op.slot; slot <= last; ++slot)
    if (op.epoch < keyspace.changed_in(static_cast<uint16_t>(slot)))
      return true;
  return false;
}

} // namespace covey
