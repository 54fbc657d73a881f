// Where a standby keeps the position of one keyspace
// (docs/internals/format/backup.md#standby).

#pragma once

#include "covey/client/archive/keyspace_copy.hpp"
#include "covey/core/linearizable/mark_request.hpp"

namespace covey::client {

struct standby_position {
  /// Of the last point that was applied completely; 0: none.
  uint64_t number = 0;
  uint64_t time_ms = 0;
  /// Some keys may be those of later points.
  bool is_partial = true;
  /// Of the primary; 0 if it is not known.
  uint64_t cluster_id = 0;
  /// Of a leaderless keyspace: the keys of the point that never expire.
  uint64_t lasting_keys = 0;
  /// Of a leaderless keyspace: no core::standby_record has had a later one.
  uint64_t generation_ms = 0;
};

/// Reads a mark, or the note of an old follower, which has only the first three
/// members.
standby_position parse_position(std::string_view text);

/// A linearizable keyspace has a mark in each partition, so the marks go back
/// with the data. That of a leaderless one is on every node. Failures throw
/// `tool_error`.
class standby_marks {
public:
  struct state {
    /// The earliest of the marks. Nothing if there are none.
    std::optional<standby_position> position;
    /// Only of a linearizable keyspace.
    std::optional<uint64_t> keys;
  };

  /// `how` names the keyspace.
  standby_marks(client& kv, request_options how, bool is_linearizable)
    : kv_(kv), how_(std::move(how)), is_linearizable_(is_linearizable) {}

  state read();
  /// Fails if the marks have changed since the last `read` or `write`. Without
  /// a position, it removes them. `token` is the keyspace's option `standby`.
  void write(const std::optional<standby_position>& x, uint32_t token);
  /// Leaves a mark that outlasts the keyspace's data.
  void note_promotion() const {
    set_leaderless_mark("promoted");
  }
  /// For a keyspace that has been removed.
  void forget() const {
    set_leaderless_mark({});
  }

private:
  /// The state of one partition after a `core::mark_request`.
  struct mark_reply {
    /// Empty if the partition has no mark.
    std::string mark;
    uint64_t keys = 0;
    /// The first slot of the next partition.
    uint32_t end_slot = 0;
  };

  /// Sends `request` to the partition that begins at `slot`. Only this function
  /// knows that a mark travels in a scan, and returns in a page of a feed.
  mark_reply ask(uint32_t slot, const core::mark_request& request);
  std::string leaderless_mark() const;
  void set_leaderless_mark(const std::string& text) const;

  client& kv_;
  request_options how_;
  bool is_linearizable_;
  /// By the first slot of the partition.
  std::map<uint32_t, std::string> seen_;
};

} // namespace covey::client
