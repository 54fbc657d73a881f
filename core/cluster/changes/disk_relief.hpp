// Searches for the moves of replicas that make a disk less full.

#pragma once

#include "covey/core/cluster/changes/disk_model.hpp"

#include <functional>

namespace covey::core {

struct replica_move {
  size_t row = 0;
  member_index from = 0;
  member_index to = 0;
  /// The partition's slot before and after the move.
  uint16_t old_slot = 0;
  uint16_t slot = 0;
};

/// Nothing if no slot has the replicas that the partition would then have.
std::optional<replica_move> move_of_replica(disk_model& model, size_t row,
                                            member_index from, member_index to);

/// Whether the caller lets the replica of a row leave a member.
using move_permit = std::function<bool(size_t row, member_index from)>;

/// The moves after which `from` is less full, and all members that they involve
/// are clearly below its present fill. Several moves make room for one large
/// partition, or swap partitions; each has its own row, and they must be made
/// in order. Empty if there are none. The model is left as it was.
std::vector<replica_move> find_relief(disk_model& model, member_index from,
                                      const move_permit& permit);

/// Applies such moves to the model until no disk above `floor` has any. It
/// skips the moves for which a member has no room, unless they are `in_turn`.
void relieve_disks(disk_model& model, double floor, const move_permit& permit,
                   bool in_turn);

} // namespace covey::core
