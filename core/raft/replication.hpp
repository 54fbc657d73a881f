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
  /// The replica needs the entries after this index.
  uint64_t needed_after() const {
    return state_ == state::entries ? match_ : snapshot_index_;
  }
  bool sends_snapshot() const {
    return state_ != state::entries;
  }
  bool is_step_due() const {
    return state_ == state::step_due;
  }
  bool is_responsive(const options& settings) const {
    return silent_ticks_ < settings.election_ticks;
  }
  bool can_lead(const options& settings) const {
    return !draining_ && !sends_snapshot() && match_ > 0
           && silent_ticks_ <= 2 * settings.heartbeat_ticks;
  }
  /// Whether the replica can vote without delaying commits.
  bool is_caught_up(const group_state& group) const;

  void on_reply(const append_reply& x, const group_state& group);
  void on_refusal(const append_refusal& x, group_state& group,
                  uint64_t& streams);
  void tick(const options& settings, uint64_t& streams);
  /// Gives the replica a full timeout to respond after the group has slept.
  void wake() {
    silent_ticks_ = 0;
  }

  /// Sends new entries, as copies of `header`. If there are none, sends an
  /// empty request if `heartbeat` is set.
  void send(const append_request& header, bool heartbeat, group_state& group);
  /// Sends the snapshot step that is due, if any.
  void send_snapshot_step(group_state& group, uint64_t& streams);

private:
  enum class state : uint8_t { entries, step_due, step_sent };

  void heard(uint64_t round);
  void resume_after(uint64_t index);

  voter_id to_;
  state state_ = state::entries;
  uint64_t stream_;
  uint64_t match_ = 0;
  uint64_t round_ = 0;
  /// The entries after `window_start_`, up to `sent_`, are in flight.
  uint64_t window_start_;
  uint64_t sent_;
  uint64_t snapshot_index_ = 0;
  std::string cursor_;
  uint32_t silent_ticks_ = 0;
  uint32_t step_ticks_ = 0;
  bool draining_ = false;
};

} // namespace covey::core::raft
