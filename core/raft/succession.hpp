// Which replica a Raft leader hands over to.

#pragma once

#include "covey/core/raft/replication.hpp"

#include <map>

namespace covey::core::raft {

/// Why a leader should hand over at once. The later reasons are more urgent,
/// and accept a worse successor.
enum class departure : uint8_t {
  /// The leader hands over only to a replica that the epoch prefers.
  none,
  sick,
  full_disk,
  /// The node is shutting down, or the leader is no longer a voter.
  forced,
};

/// The replica that should lead instead of `group.self`; 0 if there is none.
voter_id successor_of(const group_state& group,
                      const std::map<voter_id, replication>& replicas,
                      departure why);

} // namespace covey::core::raft
