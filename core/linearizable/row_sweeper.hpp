// Logged deletion of expired keys and of garbage.

#pragma once

#include "covey/core/linearizable/leader_rows.hpp"

namespace covey::core {

/// For deletions that no client has asked for. The caller checks for locks.
execution_context context_for_chores(execution_context x);

/// DEL and FLUSHDB only list a prefix as garbage, so that they take constant
/// time. Later the leader drops the prefix, or deletes its rows in small
/// entries.
class row_sweeper {
public:
  /// `rows` outlives the sweeper.
  explicit row_sweeper(leader_rows& rows) : rows_(rows) {}

  bool has_work(uint64_t now_ms, bool may_expire) const;
  /// Deletes up to about `budget` rows, and returns the budget that it used.
  /// `owed` is the part of the budget that makes up for written rows.
  size_t sweep(const execution_context& context, size_t budget, size_t owed);
  /// Whether `collect` has work.
  bool has_garbage() const;
  /// Of the garbage that has to stay until a backup releases its pin. It is
  /// measured only in a keyspace that evicts keys, and is complete unless
  /// `has_garbage`.
  uint64_t pinned_bytes() const {
    return pinned_bytes_;
  }
  /// As `sweep`, but only for one prefix of garbage. `may_drop`: all replicas
  /// know `row_key::drop`, and no count of bytes needs each deleted row.
  size_t collect(size_t budget, bool may_drop = false);

private:
  size_t expire(database& db, size_t budget);

  /// Reads the next part of the stored garbage list.
  void read_list();
  /// Sets `prefix_`, unless the next candidate must be skipped.
  void take_prefix();
  size_t measure(size_t budget);
  /// Drops the next slice of `prefix_`.
  size_t drop(size_t budget);

  leader_rows& rows_;
  /// A scan passes the rows that were deleted recently, so the list is read in
  /// one pass, and only if `leader_rows::new_garbage` may be incomplete. Empty
  /// between passes.
  std::string list_cursor_;
  std::deque<std::string> listed_;
  /// The garbage prefix in progress, and its first row that is not deleted.
  std::string prefix_;
  std::string cursor_;
  /// The prefix is only measured.
  bool is_pinned_ = false;
  uint64_t pinned_bytes_ = 0;
};

} // namespace covey::core
