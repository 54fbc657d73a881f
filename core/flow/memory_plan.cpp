#include "covey/core/flow/memory_plan.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// The program, Merkle trees, and the engine's log buffers and least slack.
constexpr uint64_t process_mb = 80;
constexpr uint64_t worker_mb = 8;
constexpr uint64_t shard_mb = 8;

/// An LSM table does not open with much less.
constexpr uint64_t min_cache_mb = 48;
/// Three eighths of the cache may hold memtables, and each should have 16 MB.
constexpr uint64_t cache_mb_per_shard = 48;
/// The size of the largest request and of the largest reply.
constexpr uint64_t min_buffer_mb = 32;
constexpr uint64_t min_raft_log_mb = 16;
constexpr uint64_t min_queue_mb = 2;
/// Two long operations, each with a script at its own limit.
constexpr uint64_t max_worker_scripts_mb = 512;
/// Holds the most that a command may read, and its reply.
constexpr uint64_t full_operation_mb = 512;
/// As many as a host runs long operations.
constexpr uint64_t max_worker_operations = 2;
/// Links that may be full at once; with more of them, each has less.
constexpr uint64_t links_that_fill = 8;

/// At this level the buffers reach their size without a limit. Only the budget
/// of scripts grows further.
constexpr uint64_t full_level = 256;

/// The highest number from `low` to `high` that `fits`, or else `low`.
template <class Predicate>
uint64_t highest_that_fits(uint64_t low, uint64_t high, Predicate fits) {
  while (low < high)
    if (auto middle = high - (high - low) / 2; fits(middle))
      low = middle;
    else
      high = middle - 1;
  return low;
}

memory_plan plan_at_level(const memory_request& request, uint64_t cache_mb,
                          uint64_t level) {
  auto scaled = [level](uint64_t full, uint64_t least) {
    return std::clamp(full * level / full_level, least, full);
  };
  memory_plan x;
  x.cache_mb = cache_mb;
  x.inflight_mb
    = request.inflight_mb.value_or(scaled(x.inflight_mb, min_buffer_mb));
  x.answers_mb = request.answers_mb.value_or(
    scaled(x.answers_mb,
           std::clamp(request.client_answer_mb, min_buffer_mb, x.answers_mb)));
  // A link may hold as much as is left for all, so one link needs twice its
  // own limit there.
  x.link_mb = request.link_mb.value_or(
    std::min(x.link_mb, scaled(x.all_links_mb / 2, min_buffer_mb)));
  x.all_links_mb = scaled(links_that_fill * x.link_mb, 2 * x.link_mb);
  x.raft_log_mb = scaled(x.raft_log_mb, min_raft_log_mb);
  x.queue_mb = scaled(x.queue_mb, min_queue_mb);
  x.scripts_mb
    = std::max(max_worker_scripts_mb * level / full_level, min_buffer_mb);
  auto operations_mb = request.limit_mb / 8;
  auto max_operations = max_worker_operations * request.workers;
  x.large_operations
    = request.limit_mb == 0
        ? max_operations
        : std::clamp<uint64_t>(operations_mb / full_operation_mb, 1,
                               max_operations);
  x.operation_mb
    = std::min(operations_mb / x.large_operations, 2 * full_operation_mb);
  return x;
}

} // namespace

memory_plan plan_memory(const memory_request& request) {
  if (request.limit_mb == 0) {
    auto cache_mb
      = std::max({memory_plan{}.cache_mb, cache_mb_per_shard * request.shards,
                  request.machine_mb / 8});
    auto x
      = plan_at_level(request, request.cache_mb.value_or(cache_mb), full_level);
    x.scripts_mb = 0;
    return x;
  }
  // Cache keyspaces can be added while the node runs.
  auto wanted = request;
  wanted.cache_keyspaces_mb
    = std::max(request.cache_keyspaces_mb, request.limit_mb / 16);
  auto fits = [&wanted](uint64_t cache_mb, uint64_t level) {
    return needed_mb(wanted, plan_at_level(wanted, cache_mb, level))
           <= wanted.limit_mb;
  };
  auto cache_mb = request.cache_mb.value_or(
    highest_that_fits(min_cache_mb, request.limit_mb / 8, [&](uint64_t x) {
      return fits(x, 0);
    }));
  auto level
    = highest_that_fits(0, full_level * request.workers, [&](uint64_t x) {
        return fits(cache_mb, x);
      });
  return plan_at_level(request, cache_mb, level);
}

uint64_t needed_mb(const memory_request& request, const memory_plan& plan) {
  auto fixed
    = process_mb + worker_mb * request.workers + shard_mb * request.shards;
  // The engine exceeds its share by up to half, memtables are held while they
  // are flushed, and linearizable keyspaces add three eighths.
  auto storage = 2 * plan.cache_mb;
  auto buffers = plan.inflight_mb + request.answer_budgets * plan.answers_mb
                 + plan.all_links_mb + plan.raft_log_mb + plan.scripts_mb
                 + plan.large_operations * plan.operation_mb
                 + (4 * request.shards + request.workers) * plan.queue_mb;
  // For what no budget counts: copies, Bloom filters and socket buffers.
  auto reserve = request.limit_mb / 16;
  return fixed + storage + buffers + reserve + request.cache_keyspaces_mb;
}

uint64_t cache_keyspace_room_mb(const memory_request& request,
                                const memory_plan& plan) {
  auto others = needed_mb(request, plan) - request.cache_keyspaces_mb;
  return request.limit_mb - std::min(request.limit_mb, others);
}

} // namespace covey::core
