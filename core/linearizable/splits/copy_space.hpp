// Whether the disks have room for the copy that a split or merge makes.

#pragma once

#include "covey/core/cluster/changes/disk_model.hpp"

#include <optional>
#include <string>
#include <vector>

namespace covey::core {

struct space_shortage {
  /// One line that names a member, and says what to do.
  std::string reason;
  /// The sorted voter IDs of members that lack room, at most `max_replicas`.
  std::vector<uint64_t> voters;
  /// The other members are enough for all replicas of a partition.
  bool may_fit_elsewhere = false;
};

/// A room is by member: the bytes that fit before its disk counts as full, or
/// UINT64_MAX if that is unknown.
struct copy_progress {
  /// The size of the source, if it is known.
  uint64_t expected_bytes = 0;
  uint64_t copied_bytes = 0;
  /// Reports of the room lag behind a fast copy, so its bytes count against the
  /// room that there was before.
  std::vector<uint64_t> room_at_start;
  std::vector<uint64_t> room_now;
};

/// Why the pending split or merge of `ks` must not copy more to its target.
std::optional<space_shortage> shortage_at_target(const cluster_view& view,
                                                 const placed_keyspace& ks,
                                                 const copy_progress& copy);

/// Why a split of a partition of this size would find no place for its target.
std::optional<space_shortage>
shortage_for_split(const cluster_view& view, const keyspace& ks, uint64_t bytes,
                   const std::vector<uint64_t>& room);

} // namespace covey::core
