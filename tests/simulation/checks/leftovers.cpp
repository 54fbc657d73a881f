#include "covey/tests/simulation/checks/leftovers.hpp"

#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/leaderless/repair/purge.hpp"
#include "covey/core/linearizable/replica_budget.hpp"
#include "covey/core/linearizable/rows/row_format.hpp"
#include "covey/storage/layout.hpp"

#include <map>

namespace covey::simulation {

namespace {

/// A log is trimmed in steps.
constexpr size_t max_idle_entries = 100;
constexpr uint64_t max_idle_log_bytes = 256 << 10;
/// Each key of a partition's rows starts with its replica's space.
constexpr size_t space_bytes = 4;

const char* garbage_in_log_table(const storage::memory_disk::table& rows) {
  std::map<std::string, size_t> entries;
  for (const auto& row : rows) {
    if (row.first.front() == 'g')
      return "a deleted replica";
    if (row.first.front() == 'l'
        && ++entries[row.first.substr(1, space_bytes)] > max_idle_entries)
      return "a long Raft log";
  }
  return nullptr;
}

const char* garbage_in_row(storage::table_id table, std::string_view key,
                           std::string_view value, const core::epoch& epoch) {
  if (table == storage::partition_rows_table) {
    auto kind = key.substr(space_bytes, 1);
    if (kind == core::row_key::garbage)
      return "deleted rows";
    return kind == core::row_key::requests ? "request IDs" : nullptr;
  }
  storage::record_position at;
  if (!storage::holds_records(table) || !storage::parse_record_key(key, at))
    return nullptr;
  const auto* ks = epoch.find_keyspace(at.keyspace);
  auto record = core::decode_record(value);
  return ks != nullptr && record && core::annul(*record, ks->emptied_us)
           ? "a record from before its keyspace was emptied"
           : nullptr;
}

} // namespace

std::string find_damage(const node_context& node) {
  if (node.disk.doubt.is_raised())
    return "is still in doubt";
  for (const auto& x : node.cluster.partition_hosts.replicas())
    if (!x.has_copy || x.is_reconfiguring || x.voters.size() != x.voter_count)
      return "has an incomplete replica of partition "
             + std::to_string(x.partition);
  return {};
}

std::string find_held_memory(const node_context& node) {
  const auto& worker = node.worker;
  if (worker.total(&node_counters::inflight) > 0)
    return "has requests in flight";
  if (worker.total(&node_counters::shard_waiting) > 0)
    return "has operations that wait for a shard";
  if (worker.answers->held() > 0)
    return "holds responses";
  if (node.cluster.partition_hosts.budget->retained_bytes > max_idle_log_bytes)
    return "retains applied Raft entries";
  return {};
}

std::string find_garbage(const storage::memory_disk& disk,
                         const core::epoch& epoch, bool purges) {
  for (const auto& [table, rows] : disk.durable) {
    const auto* what = table == storage::partition_log_table
                         ? garbage_in_log_table(rows)
                         : nullptr;
    for (auto i = rows.begin(); what == nullptr && i != rows.end(); ++i)
      what = garbage_in_row(table, i->first, i->second, epoch);
    for (uint32_t shard = 0; purges && shard < disk.shards; ++shard) {
      auto prefix = storage::promise_prefix(shard);
      auto next = rows.lower_bound(prefix);
      if (table == storage::system_table && next != rows.end()
          && next->first.rfind(prefix, 0) == 0)
        what = "promises";
    }
    if (what != nullptr)
      return std::string{"stores "} + what;
  }
  return {};
}

} // namespace covey::simulation
