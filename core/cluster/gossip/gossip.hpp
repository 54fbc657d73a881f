// What members tell each other about themselves and whom they miss.

#pragma once

#include "covey/core/base/uuid.hpp"
#include "covey/core/cluster/gossip/member_condition.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace covey::core {

/// In one message at most: the table of a large cluster takes several.
inline constexpr size_t max_gossip_rows = 256;
inline constexpr size_t max_gossip_digests = 256;

/// "I do not hear this run of that member." It holds until the member shows a
/// later heartbeat than this one, or a later run.
struct accusation {
  uuid member;
  uint64_t run = 0;
  uint64_t heartbeat = 0;
};

inline bool operator==(const accusation& x, const accusation& y) {
  return x.member == y.member && x.run == y.run && x.heartbeat == y.heartbeat;
}

/// How far a member is with slots that move. Epochs by their numbers, which
/// rise over all generations.
struct move_state {
  /// All its replicas go by this epoch, which is on its disk, and refuse what
  /// was planned before for slots that have changed since.
  uint64_t adopted = 0;
  /// It has all the slots that it gains by the change that is under way since
  /// that epoch.
  uint64_t copied = 0;
  // For people: slots that it gains, those that it has, and what came with
  // them.
  uint32_t slots = 0;
  uint32_t slots_done = 0;
  uint64_t bytes = 0;
  /// At which rate an operator has it copy; 0: nobody has said so.
  uint32_t set_mb_per_s = 0;
  /// It keeps nothing any more for members that this epoch or an earlier one
  /// has removed, and can do with others in their places. Nodes of commit
  /// 6568954 cannot, and say 0.
  uint64_t settled = 0;
  /// Every Raft partition that this epoch places on the member has applied the
  /// epoch's final configuration.
  uint64_t configured = 0;
};

/// Whether changes of members wait to hear of it.
inline bool is_news(const move_state& before, const move_state& now) {
  return before.adopted != now.adopted || before.copied != now.copied
         || before.settled != now.settled
         || before.configured != now.configured;
}

/// What a member has to do, lately.
struct told_load {
  /// Versions before say nothing of it.
  bool known = false;
  /// Of what it may use of its processors.
  uint32_t busy_permille = 0;
  uint32_t requests_per_s = 0;
  uint32_t p99_us = 0;
  uint64_t disk_used = 0;
  uint64_t disk_free = 0;
  /// It could have nodes added and retired.
  bool may_scale = false;
  /// The bytes that fit before its disk counts as full, or UINT64_MAX if that
  /// is unknown. It is about a second old, and independent of `known`.
  uint64_t disk_room = UINT64_MAX;
  /// The bytes that its files may take above the reserve, or 0 if that is
  /// unknown. Like the other figures of the disk, it is independent of `known`.
  uint64_t disk_capacity = 0;
};

/// What a member says of itself. Only it makes new versions.
struct member_row {
  uuid id;
  /// Zero: never heard of.
  uint64_t run = 0;
  /// Rises with every change of the row.
  uint64_t version = 0;
  /// Rises once a heartbeat interval.
  uint64_t heartbeat = 0;
  /// Age of its oldest commit that is not on its disk.
  uint64_t unflushed_ms = 0;
  /// Client requests in flight.
  uint32_t load = 0;
  bool catching_up = false;
  move_state moving;
  /// When the oldest hint that it keeps was stored, or, if it keeps none, when
  /// that was so: milliseconds since 1970 on its clock. Zero: not known yet.
  uint64_t carriers_ms = 0;
  /// Commits of all its shards that are on its disk. It never falls, so that
  /// who knows a higher one than the member does sees an old copy of its disk.
  uint64_t written = 0;
  /// The newest formats of contexts and of epochs that the member reads. Only
  /// nodes of release 0.6.0 use them.
  uint32_t token_format = 0;
  uint32_t epoch_format = 0;
  /// It refuses writes for want of room.
  bool disk_full = false;
  told_load told;
  /// Where it speaks the Redis protocol; 0: nowhere.
  uint16_t redis_port = 0;
  /// Where it takes connections, as long as the epoch says otherwise.
  std::string host;
  uint16_t port = 0;
  /// At most `max_watchers`.
  std::vector<accusation> accuses;
  /// Its `build_id`.
  std::string build{};
  /// The address for Redis clients, if not the member's own.
  std::string redis_host{};
  /// Always set in a member's own row. Release 0.6.0 sends short digests and
  /// deltas only to such a member.
  bool reads_deltas = false;
  member_condition condition{};
};

/// Which version of a row the sender has.
struct member_digest {
  uuid id;
  uint64_t run = 0;
  uint64_t version = 0;
};

/// A digest that names the row by its index and its `fingerprint`
/// (row_delta.hpp).
struct short_digest {
  uint32_t member = 0;
  uint32_t fingerprint = 0;
  uint64_t version = 0;
};

/// The fields of a row that may change with every heartbeat. They apply to an
/// earlier version with the same fingerprint.
struct row_delta {
  short_digest of;
  uint64_t heartbeat = 0;
  uint64_t unflushed_ms = 0;
  uint32_t load = 0;
  uint64_t carriers_ms = 0;
  uint64_t written = 0;
  told_load told;
  member_condition condition{};
};

/// Rows for the receiver to merge, and digests for it to compare: it answers
/// with rows where it has newer ones and with digests where it has older ones.
struct gossip_message {
  std::vector<member_row> rows;
  std::vector<member_digest> digests;
  /// Only for a receiver that `reads_deltas`.
  std::vector<row_delta> deltas{};
  std::vector<short_digest> short_digests{};

  bool empty() const {
    return rows.empty() && digests.empty() && deltas.empty()
           && short_digests.empty();
  }
};

/// Answered at once by the peer's own gossiper: a round trip proves that both
/// processes and both directions work.
struct probe {
  uint64_t sequence = 0;
};

struct probe_answer {
  /// Of the probe.
  uint64_t sequence = 0;
  uint64_t run = 0;
  uint64_t heartbeat = 0;
};

} // namespace covey::core
