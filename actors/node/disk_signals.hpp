// The state of local storage, shared by all threads of a node.

#pragma once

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
  std::atomic<uint64_t> rows{0};
  std::atomic<uint64_t> bytes{0};
  /// No hint is older than this time, in milliseconds of `wall_us`. 0: there
  /// are no hints, or the shards have not reported yet.
  std::atomic<uint64_t> since_ms{0};
};

struct disk_signals {
  explicit disk_signals(uint32_t shards)
    : hints(core::max_members), incarnations(shards),
      unflushed_since_us(shards), oldest_hint_ms(shards), hint_reports(shards) {
  }

  /// This node refuses writes; other replicas may accept them.
  std::atomic<bool> full{false};
  /// As storage::engine::disk_room.
  std::atomic<uint64_t> room{UINT64_MAX};
  /// Durable commits of all shards.
  std::atomic<uint64_t> written{0};
  /// This node is receiving writes that it missed.
  std::atomic<bool> catching_up{false};
  /// By member.
  std::vector<kept_hints> hints;
  /// Slots in which a member has missed writes for which no hint exists.
  std::atomic<uint64_t> repair_marks{0};
  // By shard.
  std::vector<std::atomic<uint64_t>> incarnations;
  /// Time of the oldest commit that is not durable yet; 0 if there is none.
  std::vector<std::atomic<uint64_t>> unflushed_since_us;
  /// When the oldest hint was stored, or when the shard last had none, in
  /// milliseconds since 1970. 0 until reported; survives a crash of the shard.
  std::vector<std::atomic<uint64_t>> oldest_hint_ms;
  /// The slots that have hints; null until reported. Use std::atomic_load and
  /// std::atomic_store.
  std::vector<std::shared_ptr<const core::hint_report>> hint_reports;
  /// Whether the disk may lack data that it once held.
  doubt_state doubt;
};

} // namespace covey
