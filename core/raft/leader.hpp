// The leader role of a Raft replica, for one term.

#pragma once

#include "covey/core/raft/bare_majority.hpp"
#include "covey/core/raft/succession.hpp"

#include <map>

namespace covey::core::raft {

/// Commits entries, confirms reads, moves the configuration to the target and
/// hands over leadership.
class leader {
public:
  /// Appends the no-op. `group` outlives the leader.
  leader(group_state& group, disk_state disk);

  /// Whether commands may run: the no-op is applied and no handover is pending.
  bool is_serving() const;
  /// Whether entries may add data. If not, they would use the reserve of this
  /// replica's disk, or of one that is needed to commit them.
  bool may_grow() const;
  void set_disk(disk_state x);
  /// Appends the `pieces` of `add_piece`, and then an entry with `effects`,
  /// whose index it returns. All of them take effect, or none.
  uint64_t propose(shared_bytes effects, std::vector<entry> pieces = {});
  /// Returns a read round that starts after this call, or 0 if the reads need
  /// none, because this leader and their witness are a quorum.
  uint64_t request_round(witness proof = {});
  /// A quorum has acknowledged this leader since that round started.
  uint64_t confirmed_round() const;

  void on_reply(voter_id from, const append_reply& x);
  void on_refusal(voter_id from, const append_refusal& x);
  /// Retires the sender of a vote request if it is no longer a replica.
  void on_campaign(voter_id from);
  void advance_commit();
  /// Returns false if no quorum responds, in which case the leader must resign.
  bool tick(const silence_excuse& excuses);
  /// The link to `id` is still delivering a large message of this group.
  void note_transit(voter_id id) {
    if (auto i = replicas_.find(id); i != replicas_.end())
      i->second.note_transit();
  }
  /// Sends everything that is due. Snapshot steps need `may_send_pages`.
  /// Returns true if it has deferred a message.
  bool flush(bool may_send_pages);
  /// The next flush defers nothing. Calls are about `max_deferral_ms` apart, or
  /// more.
  void hurry();

  /// Whether a successor has been told to start an election.
  bool has_handed_over() const {
    return handover_sent_;
  }
  bool is_asleep() const {
    return asleep_;
  }
  void wake();
  /// No replica that is worth waiting for needs the entries up to this index.
  uint64_t trim_index() const;
  bool has_snapshot_step_due() const {
    return std::any_of(replicas_.begin(), replicas_.end(),
                       [this](const auto& x) {
                         return is_step_due(x.second);
                       });
  }
  const std::map<voter_id, replication>& replicas() const {
    return replicas_;
  }

private:
  void append(entry x);
  void append_configuration(configuration x);
  void update_replicas();
  bool is_ready(voter_id id) const;
  /// The current voters, with lost and unwanted ones replaced by wanted ones
  /// that are ready.
  std::vector<voter_id> repaired_voters() const;
  void change_voters(std::vector<voter_id> voters, uint64_t epoch);
  void reconfigure();
  bool has_room(voter_id id) const;
  bool quorum_has_room() const;
  /// An exhausted replica gets a snapshot only if nothing can commit otherwise.
  bool is_step_due(const replication& x) const;
  /// Lets an exhausted replica discard what a quorum with room has.
  void release(voter_id id);
  departure why_leave() const;
  void hand_over();
  bool may_sleep() const;

  group_state& group_;
  disk_state disk_;
  std::map<voter_id, replication> replicas_;
  uint64_t streams_ = 0;
  uint64_t noop_index_;
  uint64_t round_ = 0;
  bool round_wanted_ = false;
  bool heartbeat_due_ = true;
  bool is_hurried_ = false;
  /// A follower may be near and still have a slow disk.
  bare_majority for_entries_;
  bare_majority for_rounds_;
  /// Only `planted_bug::reuse_stale_term` uses it.
  witness last_witness_;
  bool asleep_ = false;
  uint64_t sent_commit_ = 0;
  /// The end of the log is sampled every half timeout. These are the last two
  /// samples.
  uint64_t recent_last_index_ = 0;
  uint64_t earlier_last_index_ = 0;
  uint32_t ticks_ = 0;
  uint32_t idle_ticks_ = 0;
  /// For how long the preferred leader has been able to take over.
  uint32_t preferred_ticks_ = 0;
  voter_id handover_to_ = 0;
  bool handover_sent_ = false;
  /// Counts down the handover, and then the pause before another attempt.
  uint32_t handover_ticks_ = 0;
};

} // namespace covey::core::raft
