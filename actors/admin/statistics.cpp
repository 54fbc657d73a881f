#include "covey/actors/admin/statistics.hpp"

#include "covey/actors/admin/clock_skew.hpp"
#include "covey/messages/status/partition_health.hpp"

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>

namespace covey {

namespace {

/// A statistic without a value is left out of the status.
using statistic_value = std::optional<uint64_t>;

statistic_value only_if(bool known, uint64_t value) {
  return known ? statistic_value{value} : std::nullopt;
}

uint64_t seconds_since_ms(uint64_t then_ms, uint64_t now_us) {
  auto now_ms = now_us / 1000;
  return (now_ms - std::min(now_ms, then_ms)) / 1000;
}

uint64_t hint_age_s(const node_context& node, const kept_hints& hints) {
  uint64_t since_ms = hints.since_ms;
  return since_ms == 0 ? 0 : seconds_since_ms(since_ms, node.wall_us());
}

bool is_repair_peer(const node_context& node, core::member_index member) {
  return member != node.self && node.statistics.peers[member].shares_slots;
}

statistic_value repair_age_s(const node_context& node,
                             core::member_index member) {
  uint64_t at_us = node.statistics.peers[member].compared_us;
  return only_if(at_us != 0 && is_repair_peer(node, member),
                 seconds_since_ms(at_us / 1000, node.wall_us()));
}

uint64_t lowest(const worker_state& worker, worker_state::counter field) {
  uint64_t result = UINT64_MAX;
  for (const auto& x : worker.all)
    result = std::min<uint64_t>(result, x.counters.*field);
  return result;
}

/// All zero if the process is not measured.
loop_time loop_of(const process_time& process, const worker_state& worker) {
  return worker.index < process.loops.size() ? process.loops[worker.index]
                                             : loop_time{};
}

uint64_t busy_us(const loop_time& loop) {
  return loop.used_us - std::min(loop.used_us, loop.polled_us);
}

/// Sums and extremes over all members or shards.
struct node_totals {
  uint64_t hints = 0;
  uint64_t hint_bytes = 0;
  uint64_t oldest_hint_s = 0;
  uint64_t unrepaired_peers = 0;
  uint64_t oldest_repair_s = 0;
  uint64_t watermarks = 0;
  uint64_t oldest_watermark_ms = UINT64_MAX;
  uint64_t purge_lag_ms = 0;

  explicit node_totals(const cluster_snapshot& cluster) {
    const auto& node = cluster.node;
    for (const auto& stored : node.disk.hints) {
      hints += stored.rows;
      hint_bytes += stored.bytes;
      oldest_hint_s = std::max(oldest_hint_s, hint_age_s(node, stored));
    }
    for (core::member_index m = 0; m < cluster.view.members(); ++m)
      if (auto age_s = repair_age_s(node, m))
        oldest_repair_s = std::max(oldest_repair_s, *age_s);
      else if (is_repair_peer(node, m))
        ++unrepaired_peers;
    for (const auto& shard : node.statistics.watermarks) {
      watermarks += shard.slots;
      purge_lag_ms = std::max<uint64_t>(purge_lag_ms, shard.behind_ms);
      if (shard.slots > 0)
        oldest_watermark_ms
          = std::min<uint64_t>(oldest_watermark_ms, shard.oldest_ms);
    }
  }
};

struct raft_totals {
  uint64_t leaders = 0;
  uint64_t leaderless = 0;
  uint64_t degraded = 0;
  uint64_t max_lag = 0;

  explicit raft_totals(const wire::StatusReply& status) {
    for (const auto& x : status.partitions()) {
      leaderless += x.leader().empty() ? 1 : 0;
      if (x.leader() != status.node())
        continue;
      ++leaders;
      for (const auto& follower : x.followers())
        max_lag = std::max(max_lag, follower.lag());
      degraded += partition_problem(x).empty() ? 0 : 1;
    }
  }
};

uint64_t count_skewed_clocks(const wire::StatusReply& status) {
  uint64_t result = 0;
  for (const auto& member : status.members())
    result += member.clock_off() ? 1 : 0;
  return result;
}

} // namespace

const std::vector<statistic_info>& all_statistics() {
  static const std::vector<statistic_info> table{
#define COVEY_STATISTIC(name, metric, kind, unit, help, source)                \
  {name, metric, metric_kind::kind, statistic_units::unit, help},
#include "covey/actors/node/statistics.def"
  };
  return table;
}

const statistic_info* find_statistic(std::string_view name) {
  for (const auto& info : all_statistics())
    if (info.name
        == (info.label().empty() ? name : name.substr(0, info.name.size())))
      return &info;
  return nullptr;
}

void add_statistics(const cluster_snapshot& cluster,
                    const statistic_list& engine, size_t free_member_entries,
                    wire::StatusReply& out) {
  // Expressions in the table may use these variables and the parameters.
  const auto& node = cluster.node;
  const auto& epoch = cluster.view.epoch();
  const raft_totals raft{out};
  const node_totals totals{cluster};
  const auto process = node.process ? node.process() : process_time{};
  const auto& itself = node.cluster.peers[node.self];
  const auto clock_ahead_ms = clock_ahead_us(node, node.self) / 1000;

  auto add = [&out](std::string_view prefix, std::string_view suffix,
                    statistic_value value) {
    if (!value)
      return;
    auto* row = out.add_statistics();
    row->mutable_name()->append(prefix).append(suffix);
    row->set_value(*value);
  };
#define COVEY_STATISTIC(name, metric, kind, unit, help, source)                \
  {                                                                            \
    [[maybe_unused]] const char* current = (name);                             \
    source;                                                                    \
  }
#define COVEY_FIELD(field)                                                     \
  add(current, {}, node.worker.total(&node_counters::field))
#define COVEY_PEAK_FIELD(field)                                                \
  add(current, {}, node.worker.peak(&node_counters::field))
#define COVEY_LOW_FIELD(field)                                                 \
  add(current, {}, lowest(node.worker, &node_counters::field))
#define COVEY_VALUE(expression) add(current, {}, expression)
#define COVEY_PER_MEMBER(expression)                                           \
  for (core::member_index m = 0; m < cluster.view.members(); ++m) {            \
    add(current, cluster.view.at(m).name, expression);                         \
  }
#define COVEY_PER_WORKER(expression)                                           \
  for (const auto& w : node.worker.all) {                                      \
    add(current, std::to_string(w.index), expression);                         \
  }
#define COVEY_FROM_ENGINE
#include "covey/actors/node/statistics.def"
  for (const auto& [name, value] : engine.values)
    add("engine.", name, value);
}

} // namespace covey
