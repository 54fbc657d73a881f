// The values that actors record for the status and the metrics.

#pragma once

#include "covey/core/flow/lane_plan.hpp"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace covey {

/// One atomic for each field in statistics.def. Each worker has its own set.
struct node_counters {
#define COVEY_STATISTIC(name, metric, kind, unit, help, source) source
// NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is a declarator.
#define COVEY_FIELD(field) std::atomic<uint64_t> field{0};
#define COVEY_PEAK_FIELD(field) COVEY_FIELD(field)
#define COVEY_LOW_FIELD(field) COVEY_FIELD(field)
#define COVEY_VALUE(expression)
#define COVEY_PER_MEMBER(expression)
#define COVEY_PER_WORKER(expression)
#define COVEY_FROM_ENGINE
#include "covey/actors/node/statistics.def"

  /// Replica operations on behalf of clients. Not reported; background work
  /// uses it to detect load.
  std::atomic<uint64_t> replica_operations{0};
  /// The size of the client requests in flight. Not reported.
  std::atomic<uint64_t> inflight_bytes{0};
};

/// Of a member, from its gossip, also of this node; of comparisons with it.
struct peer_statistics {
  /// Its newest heartbeat, and how long ago that was learnt.
  std::atomic<uint64_t> heartbeat{0};
  std::atomic<uint64_t> heartbeat_age_ms{0};
  /// Its requests in flight, and the age of its oldest unflushed commit.
  std::atomic<uint32_t> load{0};
  std::atomic<uint64_t> unflushed_ms{0};
  /// Slots that it gains, those that it has, and what came with them.
  std::atomic<uint32_t> slots_to_copy{0};
  std::atomic<uint32_t> slots_copied{0};
  std::atomic<uint64_t> bytes_copied{0};
  std::atomic<uint32_t> copy_mb_per_s{0};
  /// Whether it is a home of slots of ours, and when the oldest of the last
  /// complete equal comparisons of them began; 0: one was never made.
  std::atomic<bool> shares_slots{false};
  std::atomic<uint64_t> compared_us{0};

  /// Another member has its place.
  void forget() {
    heartbeat = heartbeat_age_ms = unflushed_ms = bytes_copied = compared_us
      = 0;
    load = slots_to_copy = slots_copied = copy_mb_per_s = 0;
    shares_slots = false;
  }
};

/// Of slots that move here.
struct move_statistics {
  std::atomic<uint32_t> slots{0};
  std::atomic<uint32_t> slots_done{0};
  std::atomic<uint64_t> records{0};
  std::atomic<uint64_t> bytes{0};
  /// Slots that nobody can be asked for at the moment.
  std::atomic<uint64_t> stuck{0};
  /// Slots that this node is no home of any more, and still has.
  std::atomic<uint64_t> left_over{0};
  /// The rate of now.
  std::atomic<uint64_t> bytes_per_s{0};
};

/// The Merkle trees of a node's shards.
struct tree_statistics {
  /// Slots that cannot be compared until they were read.
  std::atomic<uint64_t> unready{0};
  /// Slots that would have to be read after an unclean stop.
  std::atomic<uint64_t> dirty{0};
  std::atomic<uint64_t> bytes{0};
  /// Of slots that can be compared.
  std::atomic<uint64_t> records{0};
};

/// Of one shard: slots below whose watermark records may be purged, and the
/// least of these watermarks, milliseconds since 1970.
struct watermark_statistics {
  std::atomic<uint64_t> slots{0};
  std::atomic<uint64_t> oldest_ms{0};
  /// For how long there has always been more to purge.
  std::atomic<uint64_t> behind_ms{0};
};

/// How things stand. No actor goes by it.
struct node_statistics {
  node_statistics(size_t members, uint32_t shards)
    : peers(members), watermarks(shards) {}

  std::vector<peer_statistics> peers;
  move_statistics moves;
  tree_statistics trees;
  /// By shard.
  std::vector<watermark_statistics> watermarks;
  /// By worker: the utilisation that the autoscaler measured last.
  std::array<std::atomic<uint32_t>, core::max_workers> worker_permille{};
};

} // namespace covey
