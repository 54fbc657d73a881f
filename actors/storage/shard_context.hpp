// The settings and environment that all parts of a storage shard share.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/node/planted_bug.hpp"
#include "covey/core/base/live_value.hpp"
#include "covey/messages/local.hpp"
#include "covey/storage/engine.hpp"

#include <cstddef>
#include <cstdint>

namespace covey {

struct storage_shard_config {
  /// Also the id of the shard's record table.
  uint32_t shard = 0;
  /// Outlives the actor.
  storage::engine* engine = nullptr;
  /// Size of the cache of recently used records.
  size_t row_cache_bytes = 0;
  /// Approximate limits on the operations and bytes in one transaction.
  size_t max_batch = 1024;
  size_t max_batch_bytes = 4 << 20;
  /// Writes wait for a running flush until it has taken this long, or until
  /// this many bytes are waiting.
  uint64_t max_flush_wait_us = 5'000;
  size_t max_flush_wait_bytes = 256 << 10;
  /// After reading about this much, the shard yields to other actors.
  size_t read_bytes_per_turn = 4 << 20;
  /// Limits on each queue of operations that wait for the disk or compaction.
  size_t max_waiting = 16'384;
  size_t max_waiting_bytes = 64 << 20;
  size_t max_key_bytes = 1024;
  core::live_value<uint32_t> max_siblings = 64;
  /// Limit on one value in a mergeable keyspace.
  core::live_value<size_t> max_value_bytes = 1 << 20;
  /// Limit on the total size of a key's siblings.
  core::live_value<size_t> max_record_bytes = 4 << 20;
  /// After this delay, a put may have been retried on another replica.
  core::live_value<uint64_t> put_patience_us = 100'000;
  /// Writes are rejected while more than this is committed but not flushed.
  uint64_t max_unflushed_bytes = 256ull << 20;
  uint64_t max_drift_us = 60'000'000;
  /// Limits on the hints for one member, across all shards.
  uint64_t hint_bytes = 1ull << 30;
  uint64_t hint_age_ms = 24ull * 3600 * 1000;
  /// Seeds the choice of incarnations.
  uint64_t seed = 0;
  /// False disables Merkle trees, to measure their cost. Anti-entropy then
  /// finds no slot ready, and the next start with trees reads all records.
  bool trees = true;
  /// False lets a test store any key in any slot, also in one that has moved.
  bool checks_placement = true;
  /// Records that the sweeper checks per tick. 0 disables the sweeper.
  size_t purge_rows_per_tick = 500;
  /// The sweeper's time limit per tick. When the sweeper is behind, it exceeds
  /// the row limit to use this time.
  uint64_t purge_us_per_tick = 5'000;
  /// How long an expired value is kept for nodes whose clocks are behind.
  uint64_t expiry_delay_ms = 120'000;
  /// Of all shards together, as in core::scan_pace. 0: usage is not counted.
  uint64_t count_pace = 0;
  planted_bug planted = planted_bug::none;
};

/// Outlives the parts of the shard, which hold a const reference to it.
struct shard_context {
  storage_shard_config config;
  node_context_ptr node;
  /// The actor replaces the view with each epoch.
  view_ptr view;

  /// The time to compare expiry times with. 0 until most clocks of the cluster
  /// are known, because a value that expires too early is lost.
  uint64_t expiry_clock_ms() const {
    return node->cluster.clocks.known() ? node->expired_us() / 1000 : 0;
  }
  /// Null if no keyspace uses the replication group.
  const core::placed_keyspace* find_group(uint32_t group) const {
    for (const auto& keyspace : view->keyspaces())
      if (keyspace.group == group)
        return &keyspace;
    return nullptr;
  }
  /// Whether this node is a replica of the slot.
  bool replicates(uint32_t group, uint16_t slot) const {
    const auto* keyspace = find_group(group);
    return keyspace != nullptr && keyspace->at(slot).is_home(node->self);
  }
};

} // namespace covey
