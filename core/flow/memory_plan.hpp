// How a node divides a memory limit among its budgets (docs/how-to/tuning.md).

#pragma once

#include <cstdint>
#include <optional>

namespace covey::core {

/// What a node's budgets depend on.
struct memory_request {
  /// 0: there is no limit.
  uint64_t limit_mb = 0;
  /// Physical memory, or 0. Without a limit, only the cache follows it.
  uint64_t machine_mb = 0;
  uint32_t workers = 1;
  uint32_t shards = 1;
  /// Budgets of the size of `memory_plan::answers_mb`: two for the native port
  /// and for each further one, and two for pub/sub.
  uint32_t answer_budgets = 2;
  /// The sum of the cache keyspaces' sizes.
  uint64_t cache_keyspaces_mb = 0;
  /// The node must be able to hold what one client may.
  uint64_t client_answer_mb = 16;
  // Settings that the operator has given. The plan keeps them.
  std::optional<uint64_t> cache_mb;
  std::optional<uint64_t> inflight_mb;
  std::optional<uint64_t> answers_mb;
  std::optional<uint64_t> link_mb;
};

/// The initial values are those of a node without a limit. None of them has to
/// match on other nodes, or limits the size of a value or request.
struct memory_plan {
  /// storage.cache-mb. More with over five shards, or over 2 GiB of memory.
  uint64_t cache_mb = 256;
  /// limits.inflight-mb.
  uint64_t inflight_mb = 256;
  /// limits.answers-mb.
  uint64_t answers_mb = 256;
  /// links.inflight-mb.
  uint64_t link_mb = 64;
  /// For all peers together.
  uint64_t all_links_mb = 512;
  /// Applied Raft entries that are kept for followers that lag.
  uint64_t raft_log_mb = 128;
  /// Each of a shard's four queues for the disk, and each worker's table of
  /// the keys that Redis clients track.
  uint64_t queue_mb = 64;
  /// The heaps of all running scripts. 0: each has only its own limit.
  uint64_t scripts_mb = 0;
  /// The large operations of partition leaders that run at once.
  uint64_t large_operations = 2;
  /// For each of them. 0: they have only their fixed limits.
  uint64_t operation_mb = 0;
};

/// Gives the storage cache and large operations an eighth of the limit each,
/// and the other budgets what is left, up to their size without a limit. If
/// even the smallest budgets do not fit, the plan has those.
memory_plan plan_memory(const memory_request& request);

/// The most that the node needs when all budgets are full at once. `request`
/// has a limit.
uint64_t needed_mb(const memory_request& request, const memory_plan& plan);

/// The total size of cache keyspaces with which `plan` still fits the limit.
uint64_t cache_keyspace_room_mb(const memory_request& request,
                                const memory_plan& plan);

} // namespace covey::core
