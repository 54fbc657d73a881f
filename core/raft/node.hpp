// One replica of a Raft group, without I/O, threads or clocks
// (docs/internals/design/linearizable.md).

#pragma once

#include "covey/core/raft/follower.hpp"
#include "covey/core/raft/invariants.hpp"
#include "covey/core/raft/leader.hpp"

#include <deque>
#include <set>

namespace covey::core::raft {

/// What a replica keeps on disk besides its entries and rows.
struct stored_state {
  uint64_t term = 0;
  voter_id vote = 0;
  log_base base;
  uint64_t applied = 0;
  /// A new replica that is not a founder starts without a copy.
  std::optional<missing_copy> missing = missing_copy{};
};

void write_state(byte_writer& out, const stored_state& x);
bool read_state(byte_reader& in, stored_state& x);

/// The caller must, in this order:
/// 1. Carry out `copy`, `erased`, `appended`, `committed` and `state` in one
///    transaction. Transactions must become durable in order.
/// 2. Fill in the page of each snapshot step in `messages` that has one, from
///    the rows as they are now, and send the messages.
/// 3. If `write` is not 0, call `node::flushed` with it once the transaction is
///    durable.
/// 4. With `needs_hurry`, call `leader::hurry` within `max_deferral_ms` if the
///    replica still leads, and take its output.
/// 5. With `has_postponed`, take the output again once the running sync ends.
/// 6. With `has_unstored_pieces`, take the output again soon, and with
///    `has_unapplied_pieces` once the rows have room for a piece.
struct output {
  copy_changes copy;
  /// First and last index of stored entries to delete.
  std::vector<std::pair<uint64_t, uint64_t>> erased;
  std::vector<entry> appended;
  /// Entries whose effects must be applied to the rows.
  std::vector<entry> committed;
  std::optional<stored_state> state;
  uint64_t write = 0;
  std::vector<message> messages;
  bool needs_hurry = false;
  bool has_postponed = false;
  /// An output stores at most one piece, and applies at most one.
  bool has_unstored_pieces = false;
  bool has_unapplied_pieces = false;
};

/// Owns the term, the vote and elections, and passes other messages to its
/// roles. Messages may be lost, delayed, duplicated and reordered.
class node {
public:
  /// `stored` and `entries` must be durable.
  node(voter_id self, const options& settings, const stored_state& stored,
       std::vector<entry> entries, uint64_t seed);
  node(const node&) = delete;
  node& operator=(const node&) = delete;

  void set_target(target wanted);
  void set_retained_bytes(uint64_t bytes) {
    group_.settings.retained_bytes = bytes;
  }
  void set_disk(disk_state x);
  void set_unfit(std::shared_ptr<const unfit_voters> x) {
    group_.unfit = std::move(x);
    wake();
  }
  /// Hands over leadership and stops campaigning.
  void drain();
  /// Ends this leader's term, and campaigns for the next one at once.
  void renew_term();
  void receive(message x);
  /// May be skipped while `is_asleep`. The tick brings no excused leader or
  /// replica closer to a timeout.
  void tick(uint32_t round_trip_ms = 0, const silence_excuse& excuses = {});
  /// The host of `peer` has restarted, fallen silent, or lost its connection.
  void peer_lost(voter_id peer);
  /// Restarts a sleeping leader's timers.
  void wake();
  void flushed(uint64_t write);
  /// With `may_postpone`, a sync is running that new entries have missed
  /// anyway. They are sent, but may be stored by a later output.
  output take_output(bool may_send_pages, bool may_postpone = false,
                     bool may_apply_piece = true);

  bool is_asleep() const;
  /// Whether a stored entry is neither durable here nor committed.
  bool awaits_flush() const {
    return stored_.last > std::max(group_.durable, group_.commit);
  }
  /// Null unless this replica leads.
  leader* as_leader() {
    return leader_ ? &*leader_ : nullptr;
  }
  const leader* as_leader() const {
    return leader_ ? &*leader_ : nullptr;
  }
  /// 0 if unknown.
  voter_id leader_id() const {
    return leader_id_;
  }
  const group_state& group() const {
    return group_;
  }
  const follower& as_follower() const {
    return follower_;
  }
  uint64_t elections() const {
    return elections_;
  }
  /// How often it has stopped leading without a handover, although the other
  /// voters are a quorum.
  uint64_t lost_leaderships() const {
    return lost_leaderships_;
  }

private:
  struct campaign {
    bool pre_vote = true;
    bool recovery = false;
    std::set<voter_id> votes;
    /// The votes of this term's election, if that has timed out. They still
    /// count, because a voter's disk may be slow.
    std::optional<std::set<voter_id>> late_votes;
  };
  /// Waits for a flush.
  struct pending_write {
    uint64_t write = 0;
    uint64_t last_index = 0;
    std::vector<message> messages;
  };

  void enter_term(uint64_t term);
  void resign();
  void restart_timer(uint32_t min_ticks);
  void start_campaign(bool pre_vote);
  void on_vote_request(const message& from, const vote_request& x);
  void on_vote_reply(voter_id from, const vote_reply& x);
  void on_leader_message(message& x);
  void collect_writes(output& out, bool may_postpone);

  group_state group_;
  follower follower_;
  std::optional<leader> leader_;
  std::optional<campaign> campaign_;
  voter_id vote_;
  invariants invariants_;
  voter_id leader_id_ = 0;
  bool asleep_ = false;
  uint32_t ticks_left_ = 0;
  uint64_t random_;
  uint64_t elections_ = 0;
  uint64_t lost_leaderships_ = 0;
  /// Votes and vote requests, which may leave only after the next flush.
  std::vector<message> held_;
  bool vote_changed_ = false;
  /// A piece then waits no longer for a sync, so that slow syncs do not add up.
  bool has_ticked_since_write_ = false;
  std::deque<pending_write> pending_;
  uint64_t writes_ = 0;
  /// What the last output has stored.
  struct {
    uint64_t base = 0;
    uint64_t last = 0;
    uint64_t applied = 0;
  } stored_;
};

/// For reads that have begun, and that the replica's node now sends to `leader`
/// (docs/internals/design/linearizable.md#strong-reads).
inline witness witness_for(const node& replica, voter_id leader) {
  const auto& group = replica.group();
  return replica.leader_id() == leader ? witness{group.self, group.term}
                                       : witness{};
}

} // namespace covey::core::raft
