// Messages between the replicas of a Raft group
// (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/raft/log.hpp"

#include <optional>
#include <string>
#include <variant>

namespace covey::core::raft {

/// A pre-vote (thesis, section 9.6) asks whether the sender could win the next
/// term, and changes nobody's term.
struct vote_request {
  bool pre_vote = false;
  /// The sender wants to refound the group, which needs every survivor's vote.
  bool recovery = false;
  /// False if the sender has no usable copy of the rows.
  bool complete = true;
  position last;
};

struct vote_reply {
  bool pre_vote = false;
  bool recovery = false;
  bool granted = false;
  /// The term of the request.
  uint64_t request_term = 0;
};

/// Without entries it is a heartbeat.
struct append_request {
  uint64_t era = 0;
  /// Changes whenever the leader rewinds, so that it can ignore late refusals.
  uint64_t stream = 0;
  /// The newest read round, which the reply confirms (thesis, section 6.4).
  uint64_t round = 0;
  uint64_t previous_index = 0;
  uint64_t previous_term = 0;
  uint64_t commit = 0;
  /// No replica needs the entries up to this index.
  uint64_t trim = 0;
  /// The group is idle: stop the election timer.
  bool sleep = false;
  std::vector<entry> entries;
};

/// DO NOT REORDER: the numbers travel.
enum class disk_state : uint8_t {
  has_room = 0,
  /// The replica takes entries into the disk's reserve.
  full = 1,
  /// It has used its part of the reserve, and asks to give up its copy.
  exhausted = 2,
};

struct append_reply {
  uint64_t stream = 0;
  uint64_t round = 0;
  /// The leader's log is on the sender's disk up to this index.
  uint64_t match = 0;
  /// The sender is shutting down and must not be made leader.
  bool draining = false;
  disk_state disk = disk_state::has_room;
};

/// Says what the sender needs next. It also acknowledges a snapshot step.
struct append_refusal {
  uint64_t era = 0;
  uint64_t stream = 0;
  uint64_t round = 0;
  uint64_t refused_index = 0;
  /// The leader should continue after this index. With `needs_snapshot` the
  /// index is committed, and a snapshot must not be older.
  uint64_t index = 0;
  bool needs_snapshot = false;
  /// The sender's rows before this key are exact as of `index`. Empty: none.
  std::string cursor;
  /// Only with `needs_snapshot`.
  disk_state disk = disk_state::has_room;
};

/// Advances the rows before `cursor` from `from_index` to `to`, and adds a page
/// of further rows as of `to`. An empty cursor starts a snapshot.
struct snapshot_step {
  uint64_t stream = 0;
  uint64_t from_index = 0;
  std::string cursor;
  std::vector<entry> entries;
  log_base to;
  /// False if the entries alone fill the step.
  bool has_page = false;
  /// The caller of `node` fills in these two. An empty `next_cursor` ends the
  /// snapshot.
  shared_bytes page;
  std::string next_cursor;
};

/// The leader asks the receiver to start an election now (thesis,
/// section 3.10).
struct handover {};

/// The group does not need the receiver's copy as of this committed position:
/// it is no longer a replica, or it is exhausted and a quorum has the entries.
struct retirement {
  position committed;
};

struct message {
  voter_id from = 0;
  voter_id to = 0;
  uint64_t term = 0;
  /// DO NOT REORDER: the index of the alternative travels.
  std::variant<vote_request, vote_reply, append_request, append_reply,
               append_refusal, snapshot_step, handover, retirement>
    body;
};

void write_message(byte_writer& out, const message& x);
/// `in` reads from `buffer`, which entries and pages may then share.
std::optional<message> read_message(byte_reader& in,
                                    const shared_bytes& buffer);

} // namespace covey::core::raft
