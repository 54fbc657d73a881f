// The follower role of a Raft replica: takes entries and snapshots.

#pragma once

#include "covey/core/raft/group_state.hpp"

#include <utility>

namespace covey::core::raft {

/// What a replica remembers while it has no usable rows.
struct missing_copy {
  /// The end of the discarded log. The replica votes by it, so that it behaves
  /// like a replica whose later appends were lost.
  position last;
  /// A committed index that the next snapshot must reach.
  uint64_t floor = 0;
};

/// Changes to the rows other than applying entries.
struct copy_changes {
  /// Delete all rows and the stored log first.
  bool discard = false;
  /// Then, for each step, apply its entries to the rows before its cursor, and
  /// write its page.
  std::vector<snapshot_step> steps;
};

/// The caller has checked the term of each message.
class follower {
public:
  /// `group` outlives the follower.
  follower(group_state& group, std::optional<missing_copy> missing)
    : group_(group), missing_(missing) {
    // A restart may have interrupted a snapshot.
    changes_.discard = missing.has_value();
  }

  const std::optional<missing_copy>& missing() const {
    return missing_;
  }
  position last() const;
  bool is_receiving_snapshot() const {
    return !cursor_.empty();
  }
  uint64_t trim_index() const {
    return trim_;
  }

  disk_state disk() const {
    return disk_;
  }

  void set_disk(disk_state x);
  void begin_term();
  /// Returns false if the request was refused.
  bool on_append(voter_id from, append_request& x);
  void on_snapshot_step(voter_id from, snapshot_step& x);
  void on_retirement(const retirement& x);
  /// Deletes the rows of an unfinished snapshot.
  void abandon_snapshot();
  /// Turns a missing copy into an empty one, to refound a group without data.
  void start_empty();
  /// Acknowledges what has become durable, and responds to heartbeats.
  void flush();

  copy_changes take_changes() {
    return std::exchange(changes_, {});
  }
  /// The lowest index after which the log has been rewritten.
  uint64_t truncation() const {
    return truncated_after_;
  }
  uint64_t take_truncation() {
    return std::exchange(truncated_after_, UINT64_MAX);
  }

private:
  void follow(voter_id from, uint64_t stream, uint64_t round);
  void refuse(uint64_t stream, uint64_t refused_index, uint64_t index);
  void verify(uint64_t index, uint64_t commit);
  void truncate_after(uint64_t index);
  void discard(uint64_t era, uint64_t floor);

  group_state& group_;
  std::optional<missing_copy> missing_;
  /// The rows before `cursor_` are exact as of `snapshot_index_`.
  std::string cursor_;
  uint64_t snapshot_index_ = 0;
  copy_changes changes_;
  uint64_t truncated_after_ = UINT64_MAX;
  uint64_t trim_ = 0;
  disk_state disk_ = disk_state::has_room;
  /// Of the current term.
  struct {
    voter_id leader = 0;
    uint64_t stream = 0;
    uint64_t round = 0;
    /// The log matches the leader's up to this index.
    uint64_t verified = 0;
    uint64_t acknowledged = 0;
    bool reply_due = false;
  } session_;
};

} // namespace covey::core::raft
