// A leader's stream of entries or snapshot steps to one replica.

#pragma once

#include "covey/core/raft/group_state.hpp"

namespace covey::core::raft {

/// Sends optimistically within a window, and rewinds when the replica refuses.
/// A lost message is detected by the refusal of the next heartbeat.
class replication {
public:
  /// `stream` numbers come from a counter that the leader shares between all
  /// replicas, so that a replica that is added again gets higher ones.
  replication(voter_id to, const group_state& group, uint64_t& streams);

  uint64_t match() const {
    return match_;
  }
  uint64_t round() const {
    return round_;
  }
  uint64_t unsent_bytes(const log& entries) const {
    return entries.bytes_between(sent_, entries.last_index());
  }
  /// The replica needs the entries after this index.
  uint64_t needed_after() const {
    if (state_ == state::entries)
      return match_;
    return is_exhausted() && is_step_due() && cursor_.empty() ? UINT64_MAX
                                                              : snapshot_from_;
  }
  bool sends_snapshot() const {
    return state_ != state::entries;
  }
  bool is_step_due() const {
    return state_ == state::step_due;
  }
  /// The replica has recently run out of room, and another snapshot would
  /// probably end the same way.
  bool should_rest() const {
    return rest_ticks_ > 0;
  }
  disk_state disk() const {
    return disk_;
  }
  bool is_exhausted() const {
    return disk_ == disk_state::exhausted;
  }
  /// Whether entries can be committed with this replica without using the
  /// reserve of its disk.
  bool has_room() const {
    return disk_ == disk_state::has_room && may_acknowledge();
  }
  /// Whether the replica has a copy, and is not known to be unreachable.
  bool may_acknowledge() const {
    return contact_ != contact::lost && !sends_snapshot();
  }
  bool is_responsive(const options& settings) const {
    return silent_ticks_ < settings.timeout_ticks();
  }
  /// Whether the replica has just shown that it takes entries.
  bool is_live(const options& settings) const {
    return contact_ == contact::heard && !sends_snapshot() && match_ > 0
           && silent_ticks_
                <= 2 * settings.heartbeat_ticks + settings.round_trip_ticks();
  }
  bool is_lost() const {
    return contact_ == contact::lost;
  }
  bool can_lead(const options& settings) const {
    return !draining_ && is_live(settings);
  }
  /// Whether the replica can vote without delaying commits.
  bool is_caught_up(const group_state& group) const;

  void on_reply(const append_reply& x, const group_state& group);
  void on_refusal(const append_refusal& x, group_state& group,
                  uint64_t& streams);
  void tick(const options& settings, uint64_t& streams);
  /// The link is still delivering the last snapshot step.
  void note_transit() {
    step_ticks_ = 0;
  }
  /// Gives the replica a full timeout to respond after the group has slept.
  void wake() {
    silent_ticks_ = 0;
    if (contact_ == contact::heard)
      contact_ = contact::expected;
  }

  /// Sends new entries up to `last`, as copies of `header`. If there are none,
  /// sends an empty request if `heartbeat` is set.
  void send(const append_request& header, bool heartbeat, uint64_t last,
            group_state& group);
  /// If a step is due, sends a window of the entries that the snapshot lacks,
  /// and the next page if that is all of them.
  void send_snapshot_steps(group_state& group, uint64_t& streams);

private:
  enum class state : uint8_t { entries, step_due, step_sent };
  /// `expected`: there has been no response since the group woke up.
  enum class contact : uint8_t { expected, heard, lost };

  void heard(uint64_t round);
  void note_disk(disk_state x, const options& settings);
  /// Returns whether the step has a page.
  bool send_snapshot_step(group_state& group, uint64_t& streams);
  void resume_after(uint64_t index);

  voter_id to_;
  state state_ = state::entries;
  uint64_t stream_;
  uint64_t match_ = 0;
  uint64_t round_ = 0;
  /// The entries after `window_start_`, up to `sent_`, are in flight.
  uint64_t window_start_;
  uint64_t sent_;
  /// The steps in flight advance the snapshot from the first index to the
  /// second. The first of them has the stream `first_step_`.
  uint64_t snapshot_from_ = 0;
  uint64_t snapshot_index_ = 0;
  uint64_t first_step_ = 0;
  std::string cursor_;
  uint32_t silent_ticks_ = 0;
  uint32_t step_ticks_ = 0;
  contact contact_ = contact::expected;
  bool draining_ = false;
  disk_state disk_ = disk_state::has_room;
  uint32_t rest_ticks_ = 0;
  /// How often the replica has been exhausted in this term. A copy that barely
  /// fits must not reset this, or it would be sent again and again.
  uint32_t rests_ = 0;
};

} // namespace covey::core::raft
