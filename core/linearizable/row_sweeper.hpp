// Logged deletion of expired keys and of garbage.

#pragma once

#include "covey/core/linearizable/leader_rows.hpp"

namespace covey::core {

/// For deletions that no client has asked for. The caller checks for locks.
execution_context context_for_chores(execution_context x);

/// DEL and FLUSHDB only list a prefix as garbage, so that they take constant
/// time. The leader deletes the rows later, in small entries.
class row_sweeper {
public:
  /// `rows` outlives the sweeper.
  explicit row_sweeper(leader_rows& rows) : rows_(rows) {}

  bool has_work(uint64_t now_ms, bool may_expire) const;
  /// Deletes up to about `budget` rows, and returns how many.
  size_t sweep(const execution_context& context, size_t budget);
  /// Whether `collect` has work.
  bool has_garbage() const;
  /// Some garbage has to stay until a backup releases its pin.
  bool has_pinned_garbage() const {
    return has_skipped_ && !rows_.pins().empty();
  }
  /// As `sweep`, but only for one prefix of garbage.
  size_t collect(size_t budget);

private:
  size_t expire(database& db, size_t budget);

  /// Reads the next part of the stored garbage list.
  void read_list();
  /// Sets `prefix_`, unless the next candidate must be skipped.
  void take_prefix();

  leader_rows& rows_;
  /// A scan passes the rows that were deleted recently, so the list is read in
  /// one pass, and only if `leader_rows::new_garbage` may be incomplete. Empty
  /// between passes.
  std::string list_cursor_;
  std::deque<std::string> listed_;
  /// The garbage prefix in progress, and its first row that is not deleted.
  std::string prefix_;
  std::string cursor_;
  bool has_skipped_ = false;
};

} // namespace covey::core
