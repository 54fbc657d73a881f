// The state that the roles of a Raft replica share.

#pragma once

#include "covey/core/base/fitness.hpp"
#include "covey/core/base/planted.hpp"
#include "covey/core/base/spare_batches.hpp"
#include "covey/core/raft/message.hpp"

#include <map>

namespace covey::core::raft {

/// Defects that the seeded tests must find. Never set outside of tests.
enum class planted_bug : uint8_t {
  none,
  // Raft.
  forget_vote,
  forget_position,
  ack_before_flush,
  commit_old_term,
  skip_joint,
  stale_target,
  read_without_quorum,
  reuse_read_round,
  serve_before_noop,
  pages_without_entries,
  learner_never_votes,
  never_wake,
  compare_positions,
  apply_without_index,
  only_voters_campaign,
  snapshot_after_noop,
  late_snapshot,
  reuse_stale_term,
  ignore_fitness,
  apply_abandoned_pieces,
  // Execution (core/linearizable).
  keep_overlay,
  read_uncommitted,
  forget_replies,
  forget_request_ids,
  forget_failed_cas,
  expire_unlogged,
  keep_effects_at_limit,
  serve_frozen_range,
  drop_changes_in_split,
  drop_request_ids_in_split,
  serve_before_hand_over,
  keep_era_in_merge,
  scan_past_locks,
  skip_absent_locks,
  reuse_attempt_id,
  forget_commit_early,
  pin_without_lock,
  skip_read_check,
  skip_read_locks,
  keep_guessed_calls,
  publish_guessed_run,
  overtake_refused_command,
  ignore_staleness,
  stale_read_ignores_range,
  ignore_majority_age,
  abort_parts_after_damage,
  skip_pending_key,
  skip_pending_tombstone,
  skip_pending_range,
  skip_pending_expiry,
  publish_view_late,
  keep_view_after_write_out,
  publish_view_with_locks,
  release_view_read_early,
  accept_unlogged_copy,
  // The test itself restores an old disk without replacing its voter id.
  keep_voter_id,
  // The test's follower reads a new partition before it has finished the old
  // one.
  read_child_first,
};

inline constexpr uint32_t tick_ms = 50;
/// From this round trip on, waiting for an earlier message costs more than
/// sending another one.
inline constexpr uint32_t distant_round_trip_ms = 5;
/// A follower that the majority does not need gets its messages this much
/// later at most.
inline constexpr uint32_t max_deferral_ms = 5;

struct options {
  uint32_t heartbeat_ticks = 2;
  /// A group without requests for this long goes to sleep.
  uint32_t election_ticks = 12;
  /// The preferred replica becomes leader once it has responded for this long.
  uint32_t rebalance_ticks = 60;
  /// Of the entries in one message; a larger entry travels alone.
  uint64_t message_bytes = 1 << 20;
  /// Of the unacknowledged entries sent to one replica.
  uint64_t window_bytes = 4 << 20;
  /// Of the applied entries that are retained for lagging replicas.
  uint64_t retained_bytes = 64 << 20;
  planted_bug planted = planted_bug::none;
  /// As measured to the most distant peer.
  uint32_t round_trip_ms = 0;
  /// Less than this may wait for more writes, to share their message or their
  /// commit. With 0, nothing waits.
  uint64_t gathered_bytes = 32 << 10;

  /// Between data centres, a write must take one round trip and nothing more.
  bool may_gather() const {
    return gathered_bytes != 0 && round_trip_ms < distant_round_trip_ms;
  }
  uint32_t round_trip_ticks() const {
    return round_trip_ms / tick_ms;
  }
  /// The election timeout is drawn from 1 to 1.5 times this number.
  uint32_t timeout_ticks() const {
    return election_ticks + 2 * round_trip_ticks();
  }
};

/// Whether a peer's silence during a tick has a known, harmless cause. An empty
/// function excuses no peer.
using silence_excuse = std::function<bool(voter_id)>;

/// The voters that are not fit. The groups of a host share one.
using unfit_voters = std::map<voter_id, fitness>;

struct group_state {
  voter_id self = 0;
  options settings;
  target wanted;
  uint64_t term = 0;
  log entries;
  uint64_t commit = 0;
  uint64_t applied = 0;
  /// The log is on this replica's disk up to this index.
  uint64_t durable = 0;
  /// This node is shutting down.
  bool draining = false;
  /// Messages that need not wait for a flush.
  std::vector<message> outbox;
  /// Null: all are fit.
  std::shared_ptr<const unfit_voters> unfit{};

  fitness fitness_of(voter_id id) const {
    if (!unfit)
      return fitness::fit;
    auto i = unfit->find(id);
    return i != unfit->end() ? i->second : fitness::fit;
  }
  /// The rows have only a part of a large operation, so nothing may read them.
  bool is_between_pieces() const {
    return entries.is_piece(applied);
  }
  uint64_t era() const {
    return entries.config().era;
  }
  /// Whether the log matches a leader's log of this era up to that entry.
  bool has_entry(uint64_t index, uint64_t entry_term) const {
    return index <= commit
           || (index <= entries.last_index()
               && entries.term_at(index) == entry_term);
  }
  template <class Body>
  void send(voter_id to, Body body) {
    if (outbox.capacity() == 0)
      outbox = spare_batch<message>();
    // Moving a whole message causes false warnings in GCC 12.
    auto& x = outbox.emplace_back();
    x.from = self;
    x.to = to;
    x.term = term;
    x.body = std::move(body);
  }
};

} // namespace covey::core::raft
