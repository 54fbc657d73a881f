// What the configuration of a node means for its actors.

#include "covey/actors/cache/node_cache.hpp"
#include "covey/core/values/value_limits.hpp"
#include "covey/runtime/config/config.hpp"
#include "covey/runtime/wiring.hpp"

#include <algorithm>
#include <chrono>
#include <ctime>
#include <random>

namespace covey::runtime {

namespace {

uint64_t thread_cpu_us() {
  timespec now{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return static_cast<uint64_t>(now.tv_sec) * 1'000'000
         + static_cast<uint64_t>(now.tv_nsec) / 1'000;
}

uint64_t micros(std::chrono::milliseconds x) {
  return static_cast<uint64_t>(x.count()) * 1000;
}

uint64_t millis(std::chrono::milliseconds x) {
  return static_cast<uint64_t>(x.count());
}

core::membership_config membership_of(const gossip_section& x) {
  core::membership_config out;
  out.heartbeat_ms = millis(x.heartbeat);
  out.fanout = x.fanout;
  out.accusation_ms = millis(x.accusation);
  out.stalled_ms = millis(x.stalled);
  out.watching.probe_ms = millis(x.probe);
  out.watching.suspect_pause_ms = millis(x.suspect_pause);
  out.watching.accuse_pause_ms = millis(x.accuse_pause);
  out.watching.threshold = x.phi;
  out.watching.pause_ms = 2 * millis(x.heartbeat);
  return out;
}

core::scaling_policy policy_of(const autoscale_section& x) {
  core::scaling_policy out;
  out.goals.busy = x.busy_percent / 100.0;
  out.goals.disk = x.disk_percent / 100.0;
  out.goals.p99_us = micros(x.p99);
  out.goals.least_nodes = x.least_nodes;
  out.goals.most_nodes = x.most_nodes;
  out.goals.step = x.step;
  auto seconds = [](std::chrono::seconds s) {
    return static_cast<uint64_t>(s.count());
  };
  out.patience
    = {seconds(x.add_after), seconds(x.retire_after), seconds(x.rest)};
  out.limit_s = seconds(x.limit);
  // Those that are wrong were refused with the configuration.
  for (const auto& text : x.calendar)
    if (auto entry = core::parse_calendar_entry(text))
      out.calendar.push_back(*entry);
  return out;
}

/// A raised limit for Redis replies applies up to 64 MB.
size_t largest_result(const limits_section& x) {
  return core::with_room_for_value(
    std::clamp<size_t>(2 * (x.client_answer_mb << 20),
                       core::operation_limits{}.bytes_returned, 64 << 20),
    x.value_bytes);
}

/// Of each shard.
size_t rows_per_tick(uint64_t rows_per_s, caf::timespan period,
                     uint32_t shards) {
  if (rows_per_s == 0)
    return 0;
  auto ticks_per_s
    = static_cast<uint64_t>(caf::timespan{std::chrono::seconds{1}} / period);
  return std::max<uint64_t>(rows_per_s / ticks_per_s / shards, 1);
}

} // namespace

void store_cluster_limits(const limits_section& limits,
                          const wiring_options& out) {
  const auto& partitions = out.partitions.partitions.replicas;
  auto whole_bytes = core::whole_value_limit(limits.value_bytes);
  out.shard.max_siblings.store(limits.siblings);
  out.shard.max_value_bytes.store(whole_bytes);
  out.shard.max_record_bytes.store(limits.record_bytes);
  out.coordinator.max_value_bytes.store(whole_bytes);
  out.cache->settings().max_value_bytes.store(whole_bytes);
  partitions.key_bytes.store(limits.key_bytes);
  partitions.value_bytes.store(limits.value_bytes);
  partitions.bytes_returned.store(largest_result(limits));
  partitions.execution.work.operation_us.store(micros(limits.operation_cpu));
}

void store_live_values(const node_config& config, const wiring_options& out) {
  const auto& limits = config.limits;
  const auto& partitions = out.partitions.partitions.replicas;
  out.gateway.max_requests.store(limits.inflight_requests);
  out.gateway.default_timeout_us.store(micros(limits.default_timeout));
  out.gateway.max_key_bytes.store(limits.key_bytes);
  out.gateway.max_value_bytes.store(limits.value_bytes);
  out.gateway.max_record_bytes.store(limits.record_bytes);
  out.coordinator.patience_us.store(micros(config.links.read_patience));
  out.shard.put_patience_us.store(micros(config.links.read_patience));
  out.coordinator.digest_above_bytes.store(
    static_cast<uint32_t>(config.links.digest_above_bytes));
  out.gossip.sickness.min_delay_ms.store(
    static_cast<uint32_t>(millis(config.gossip.sick)));
  out.coordinator.put_patience_us.store(micros(config.hints.write_patience));
  out.coordinator.slow_hints_per_s.store(config.hints.slow_per_s);
  out.hints.bytes_per_s.store(config.hints.replay_mb_per_s << 20);
  out.hints.busy_bytes_per_s.store(config.hints.busy_replay_mb_per_s << 20);
  out.hints.far_bytes_per_s.store(config.hints.far_replay_mb_per_s << 20);
  out.repair.bytes_per_s.store(config.repair.mb_per_s << 20);
  out.repair.busy_bytes_per_s.store(config.repair.busy_mb_per_s << 20);
  out.repair.far_bytes_per_s.store(config.repair.far_mb_per_s << 20);
  out.moves.bytes_per_s.store(config.moves.mb_per_s << 20);
  out.moves.busy_bytes_per_s.store(config.moves.busy_mb_per_s << 20);
  partitions.snapshot_bytes_per_s.store(config.moves.mb_per_s << 20);
  out.cache->settings().timeout_us.store(
    micros(config.memcached.cache_timeout));
}

wiring_options wiring_of(const node_config& config) {
  wiring_options out;
  out.shard.max_waiting_bytes = config.memory.queue_mb << 20;
  out.shard.max_drift_us = micros(config.limits.clock_drift);
  out.gateway.max_bytes = config.limits.inflight_mb << 20;
  out.gateway.client_credit = config.limits.client_inflight_requests;
  out.gateway.client_answer_bytes = config.limits.client_answer_mb << 20;
  out.gateway.max_timeout_us = micros(config.limits.max_timeout);
  out.gateway.burst_bytes = size_t{config.links.burst_kb} << 10;
  out.admin.version = version;
  out.admin.durability = config.storage.durability == durability_mode::fsync
                           ? "fsync"
                           : "periodic";
  out.link.heartbeat_ms = static_cast<uint64_t>(config.links.heartbeat.count());
  out.link.timeout_ms = static_cast<uint64_t>(config.links.timeout.count());
  out.link.retry_min_ms = static_cast<uint64_t>(config.links.retry_min.count());
  out.link.retry_max_ms = static_cast<uint64_t>(config.links.retry_max.count());
  out.link.max_bytes_under_way = config.links.inflight_mb << 20;
  out.link.max_requests = config.links.inflight_requests;
  out.link.burst_bytes = size_t{config.links.burst_kb} << 10;
  out.gossip.membership = membership_of(config.gossip);
  out.gossip.sickness.tick_ms
    = static_cast<uint64_t>(out.ticker.period / std::chrono::milliseconds{1});
  out.shard.hint_bytes = config.hints.target_mb << 20;
  out.shard.hint_age_ms = static_cast<uint64_t>(
    std::chrono::milliseconds{config.hints.max_age}.count());
  out.coordinator.copies_live_us = micros(config.limits.max_timeout);
  out.repair.interval_ms = static_cast<uint64_t>(
    std::chrono::milliseconds{config.repair.interval}.count());
  out.gateway.least_copied_per_s = config.moves.busy_mb_per_s << 20;
  out.moves.join_window_ms = millis(config.moves.join_window);
  out.moves.patience_us = micros(config.repair.record_timeout);
  // Half of it for a request after its deadline, as much again for its hints.
  auto record_timeout = config.repair.record_timeout;
  out.coordinator.linger_us = micros(record_timeout) / 2;
  out.hints.patience_us = micros(record_timeout);
  out.repair.patience_us = micros(record_timeout);
  out.repair.purge_margin_ms
    = millis(config.limits.max_timeout + 3 * record_timeout
             + 2 * config.limits.clock_drift);
  out.shard.expiry_delay_ms = millis(2 * config.limits.clock_drift);
  out.shard.purge_rows_per_tick = rows_per_tick(
    config.repair.purge_rows_per_s, out.ticker.period, config.storage.shards);
  auto& partitions = out.partitions.partitions.replicas;
  partitions.large_operations = config.memory.large_operations;
  if (auto bytes = config.memory.operation_mb << 20; bytes != 0) {
    // An element is held twice: as it was read, and in the result. The largest
    // reply fits under any limit.
    auto& limits = partitions.limits;
    limits.bytes_held
      = std::max<size_t>(bytes / 2, 2 * largest_result(config.limits));
    limits.bytes_written = std::min(limits.bytes_written, limits.bytes_held);
  }
  partitions.execution.work.cpu_us = thread_cpu_us;
  // The memtables together, and the row cache, each get an eighth of the cache.
  auto eighth = (config.storage.cache_mb << 20) / 8;
  auto hosts = std::max<uint64_t>(config.runtime.workers, 1);
  partitions.rows.memtable_bytes
    = std::clamp<uint64_t>(eighth / hosts, 1 << 20, 64 << 20);
  partitions.rows.node
    = std::make_shared<storage::row_memory>(eighth, eighth, hosts);
  partitions.retained_bytes = config.memory.raft_log_mb << 20;
  // An entry is written to the Raft log, the rows and the engine's log.
  partitions.reserve_bytes = (config.storage.min_free_mb << 20) / 16;
  partitions.execution.request_retention_ms
    = std::max(partitions.execution.request_retention_ms,
               2 * millis(config.limits.max_timeout));
  out.key_readers = std::max(out.key_readers, 2 * config.runtime.workers);
  out.scaling.policy = policy_of(config.autoscale);
  out.scaling.every_ms = millis(config.autoscale.every);
  out.scaling.policy.farewell_s
    = millis(2 * config.limits.drain_timeout) / 1000;
  std::random_device entropy;
  out.seed = uint64_t{entropy()} << 32 | entropy();
  out.gossip.reports_usage = true;
  out.shard.count_pace = config.storage.count_rows_per_s;
  if (out.shard.count_pace != 0)
    partitions.rows.count_pace
      = 1
        + out.shard.count_pace / std::max<uint64_t>(config.runtime.workers, 1);
  out.cache = std::make_shared<node_cache>(
    uint64_t{entropy()} << 32 | entropy(),
    cache_settings{
      config.limits.value_bytes,
      core::cache_keyspace_room_mb(config.memory_request, config.memory),
      micros(config.memcached.cache_timeout), config.cluster.cache_failover});
  store_live_values(config, out);
  store_cluster_limits(config.limits, out);
  return out;
}

} // namespace covey::runtime
