// Limits how much of a full disk's reserve the followers of one host use.

#pragma once

#include "covey/core/linearizable/host_share.hpp"
#include "covey/core/raft/message.hpp"

#include <map>
#include <set>

namespace covey::core {

/// Followers on a full disk go on taking entries, because these may be the
/// deletes that make room. Beyond `limit`, the follower that has taken the most
/// is exhausted until the disk has room again. It is about to give up its copy,
/// so its bytes no longer count. A leader that has no majority without it sends
/// the copy again, which may use the reserve until that is low.
class reserve_guard {
public:
  explicit reserve_guard(uint64_t limit) : limit_(limit) {}

  /// Returns whether this is a change, which concerns every replica.
  bool set_full(bool is_full);
  /// Something else has used most of the reserve, so a lower limit applies.
  void set_low(bool is_low) {
    is_low_ = is_low;
  }
  /// False if `x` must be dropped. The leader repeats it after a timeout.
  bool admits(const partition_id& partition, const raft::message& x) const;
  /// Returns the partition that `x` exhausts, if any.
  std::optional<partition_id> note_received(const partition_id& partition,
                                            const raft::message& x);
  raft::disk_state state_of(const partition_id& partition) const;

private:
  uint64_t limit_;
  bool is_full_ = false;
  bool is_low_ = false;
  /// Since the disk became full.
  std::map<partition_id, uint64_t> taken_;
  uint64_t total_ = 0;
  std::set<partition_id> exhausted_;
};

} // namespace covey::core
