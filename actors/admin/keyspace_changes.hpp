// Turns keyspace requests into epoch changes.

#pragma once

#include "covey/actors/admin/cluster_snapshot.hpp"
#include "covey/core/cluster/changes/change_moves.hpp"
#include "covey/messages/client.pb.h"

#include <optional>
#include <string>

namespace covey {

/// What a change does to stored data, or to the requests that are accepted.
enum class keyspace_effect : uint8_t {
  none,
  empties,
  changes_replication,
  changes_admission
};

struct keyspace_plan {
  change_plan plan;
  keyspace_effect effect = keyspace_effect::none;
  /// The reply must wait for the logs of the keyspace's partitions, if any.
  bool awaits_partitions = false;
};

/// Does not try the change on the epoch, because others may come before it.
keyspace_plan translate_keyspace_change(const wire::KeyspaceRequest& request,
                                        const cluster_snapshot& cluster);
/// Refuses a change that does not apply to the epoch, or that stops a port.
keyspace_plan check_change(keyspace_plan x, const cluster_snapshot& cluster);
/// Both of the above.
keyspace_plan plan_keyspace_change(const wire::KeyspaceRequest& in,
                                   const cluster_snapshot& cluster);

/// The slots that move for the keyspace's pending replication change, if
/// `epoch` has one. Another node may already have completed the change.
std::optional<core::move_sizes>
replication_moves(const core::epoch& epoch, const std::string& keyspace,
                  const core::cluster_space& space);

/// Whether every member that is not down uses this epoch or a later one.
bool adopted_by_live_members(uint64_t epoch_number,
                             const cluster_snapshot& cluster);

/// A member that is down may still take writes, and has not heard of the
/// cutoff. Returns whether such writes are later than `emptied_us` by now.
bool is_cutoff_safe(uint64_t emptied_us, const cluster_snapshot& cluster);

/// The keeper replies to a change before the view of its epoch is built.
bool awaits_view(const cluster_snapshot& cluster);

} // namespace covey
