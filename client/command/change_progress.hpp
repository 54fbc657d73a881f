// How far a change of the members is, as the status of nodes tells it.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/messages/client.pb.h"

#include <cstdint>
#include <string>
#include <vector>

namespace covey::client {

/// "n4 leaves", "n5 is replacing n2", "n4 is changing to weight 2".
std::string change_text(const wire::MemberChange& x);

/// The state of the change at this index of the status, such as "queued behind
/// the change to n4".
std::string change_state_text(const wire::StatusReply& s, int index);

/// A line for each pending change. Empty if there are none.
std::string changes_text(const wire::StatusReply& s);

/// Slots that members take over for the change under way.
struct copied_slots {
  uint64_t slots = 0;
  uint64_t done = 0;
  uint64_t bytes = 0;
  /// The least that an operator has set for those that copy still; 0: nothing.
  uint32_t set_mb_per_s = 0;
  /// The new replicas of partitions. `bytes` includes their copies.
  uint64_t partitions = 0;
  uint64_t expected_bytes = 0;
};

copied_slots copied_in(const wire::StatusReply& s);

/// "1200 of 4096 slots, 2 partitions, 12.1 MB of about 40.0 MB", and " (rate
/// set to 5 MB/s)" if it was.
std::string copied_text(const copied_slots& x);

/// A change that was decided, until it is finished or given up.
class change_progress {
public:
  enum class phase {
    /// The nodes asked have not heard of it.
    unknown,
    /// Another change is under way.
    waits,
    moves,
    finished,
    /// Somebody cancelled it.
    given_up,
  };

  /// That `keyspace` gets another replication, in any spelling.
  change_progress(std::string keyspace, const std::string& replication,
                  core::epoch_id decided);
  /// `id` as a status tells it. Only of leave, remove, weight and recover.
  change_progress(core::change_kind kind, std::string id, uint32_t weight,
                  core::epoch_id decided)
    : kind_(kind), ids_{std::move(id)}, weight_(weight), newest_(decided) {}
  /// Of members that join, leave or are removed together. It counts as given up
  /// if the change was cancelled for any of them, once the others are done.
  change_progress(core::change_kind kind, std::vector<std::string> ids,
                  core::epoch_id decided)
    : kind_(kind), ids_(std::move(ids)), newest_(decided) {}

  /// What one more status says, `now_ms` on any clock; older ones than the
  /// newest known say nothing.
  phase update(const wire::StatusReply& s, uint64_t now_ms);
  /// The phase in words; while slots move with their rate, and how long it will
  /// take.
  std::string text() const;

private:
  phase look(const wire::StatusReply& s) const;
  phase look_at_member(const wire::StatusReply& s, const std::string& id) const;
  phase look_at_replication(const wire::StatusReply& s) const;
  void measure(const copied_slots& now, uint64_t now_ms);

  core::change_kind kind_;
  /// Of members, or the name of a keyspace.
  std::vector<std::string> ids_;
  uint32_t weight_ = 0;
  std::string replication_;
  core::epoch_id newest_;
  phase phase_ = phase::unknown;
  /// Whose change is under way instead.
  std::string other_;
  copied_slots first_;
  copied_slots last_;
  uint64_t first_ms_ = 0;
  uint64_t last_ms_ = 0;
  /// When all Raft replicas of the reporting node last knew a leader.
  uint64_t had_leaders_ms_ = 0;
  bool is_leaderless_ = false;
};

} // namespace covey::client
