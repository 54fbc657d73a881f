// The state of local storage, shared by all threads of a node.

#pragma once

#include "covey/actors/node/disk_jobs.hpp"
#include "covey/actors/node/doubt_state.hpp"
#include "covey/core/cluster/ring/epoch.hpp"

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

namespace covey {

namespace core {
struct hint_report;
} // namespace core

/// The hints that all shards store for one member.
struct kept_hints {
  /// The number of hints, and their size.
  /// Written by: every storage shard, which adds its committed changes. The
  /// supervisor resets all fields when a new member reuses the index.
  /// A count of 0 proves that there are no hints only after every shard has set
  /// its entry of `disk_signals::oldest_hint_ms`.
  std::atomic<uint64_t> rows{0};
  std::atomic<uint64_t> bytes{0};
  /// No hint is older than this time, in milliseconds of `wall_us`. 0: there
  /// are no hints, or the shards have not reported yet.
  /// Written by: the hint store.
  std::atomic<uint64_t> since_ms{0};
};

struct disk_signals {
  explicit disk_signals(uint32_t shards)
    : hints(core::max_members), incarnations(shards),
      unflushed_since_us(shards), oldest_hint_ms(shards), hint_reports(shards) {
  }

  /// This node refuses writes; other replicas may accept them.
  /// Written by: every storage shard; the latest write wins.
  std::atomic<bool> full{false};
  /// Shards that may still have values of an emptied leaderless keyspace.
  /// Written by: every storage shard, which counts itself.
  std::atomic<uint32_t> emptying_shards{0};
  /// An operation has been refused because of a damaged block.
  /// Written by: every storage shard.
  std::atomic<bool> has_had_damage{false};
  /// As storage::engine::disk_room.
  /// Written by: every storage shard; the latest write wins.
  std::atomic<uint64_t> room{UINT64_MAX};
  /// Durable commits of all shards.
  /// Written by: the runtime at start-up, and then the flusher, after a sync.
  /// Peers remember this count. If it included a commit that a crash can lose,
  /// they would put the disk in doubt after the restart.
  std::atomic<uint64_t> written{0};
  /// This node is receiving writes that it missed.
  /// Written by: the gossiper.
  std::atomic<bool> catching_up{false};
  /// By member.
  std::vector<kept_hints> hints;
  /// Slots in which a member has missed writes for which no hint exists.
  /// Written by: every storage shard, which adds its committed changes.
  std::atomic<uint64_t> repair_marks{0};
  /// By shard: the writer ID in new dots, which the handshake reports to peers.
  /// Written by: each storage shard, at its start and when it draws a new ID.
  std::vector<std::atomic<uint64_t>> incarnations;
  /// Counts the commits that need a real sync whatever `storage.durability` is.
  /// Written by: the first storage shard, after such a commit and before it
  /// asks the flusher for it.
  std::atomic<uint64_t> kept_commits{0};
  /// By shard: the time of the oldest commit that is not durable yet; 0 if
  /// there is none.
  /// Written by: each storage shard.
  std::vector<std::atomic<uint64_t>> unflushed_since_us;
  /// By shard: when the oldest hint was stored, or when the shard last had
  /// none, in milliseconds since 1970. 0 until reported; survives a crash of
  /// the shard.
  /// Written by: each storage shard, only after the removal of older hints is
  /// durable. A crash could otherwise bring back a hint with a value whose
  /// tombstone has been purged.
  std::vector<std::atomic<uint64_t>> oldest_hint_ms;
  /// By shard: the slots that have hints; null until reported. Use
  /// std::atomic_load and std::atomic_store.
  /// Written by: each storage shard, directly after `oldest_hint_ms` and under
  /// the same rule.
  std::vector<std::shared_ptr<const core::hint_report>> hint_reports;
  /// Written by: the flusher.
  shared_job_meter syncs;
  /// Separate, so that quick syncs do not hide slow reads.
  /// Written by: the disk readers and the partition helpers.
  shared_job_meter reads;
  /// Whether the disk may lack data that it once held.
  doubt_state doubt;
};

} // namespace covey
