#include "covey/core/usage/usage_collector.hpp"

#include "covey/core/cluster/ring/partition_ranges.hpp"
#include "covey/core/usage/quota_rules.hpp"

#include <algorithm>
#include <cmath>
#include <unordered_map>

namespace covey::core {

namespace {

constexpr uint64_t usage_warm_up_ms = usage_period_ms * 3 / 2;
constexpr uint64_t usage_report_lifetime_ms = usage_period_ms * 7 / 2;

using count_list = std::vector<const data_count*>;

data_count sum_of(const count_list& counts) {
  data_count result;
  for (const auto* x : counts)
    result.add(*x);
  result.is_complete = !counts.empty();
  return result;
}

data_count total_of_slots(const keyspace& ks, const count_list& counts) {
  auto sum = sum_of(counts);
  if (sum.slots == 0)
    return {};
  auto copies = static_cast<double>(sum.slots) / slot_count;
  // Hash tags can put all data into a slot that no replica is missing from.
  if (auto members = std::count_if(counts.begin(), counts.end(),
                                   [](const data_count* x) {
                                     return x->slots != 0;
                                   });
      ks.hash_tags)
    copies = std::max(copies, std::min<double>(static_cast<double>(members),
                                               ks.replication.replicas()));
  auto of_one_copy = [copies](uint64_t x) {
    return static_cast<uint64_t>(std::round(static_cast<double>(x) / copies));
  };
  data_count result{of_one_copy(sum.keys), of_one_copy(sum.bytes), 0,
                    !ks.hash_tags || sum.slots >= slot_count,
                    sum.is_estimate || sum.slots % slot_count != 0};
  result.garbage_bytes = of_one_copy(sum.garbage_bytes);
  return result;
}

using replica_sizes = std::vector<const partition_size*>;

/// The median ignores a replica that lags. Null if there is none.
const partition_size* median_replica(replica_sizes sizes) {
  std::sort(sizes.begin(), sizes.end(), [](const auto* x, const auto* y) {
    return x->bytes < y->bytes;
  });
  return sizes.empty() ? nullptr : sizes[(sizes.size() - 1) / 2];
}

void add_part_size(const part_size& x, std::vector<part_size>& sums) {
  auto i = std::find_if(sums.begin(), sums.end(), [&x](const part_size& sum) {
    return sum.part == x.part;
  });
  auto& sum = i != sums.end() ? *i : sums.emplace_back(part_size{x.part});
  sum.items += x.items;
  sum.bytes += x.bytes;
}

/// `replicas` is by partition.
std::vector<table_size>
total_of_tables(const keyspace& ks,
                const std::unordered_map<uint32_t, replica_sizes>& replicas) {
  auto catalog = partition_with_key(ks, catalog_group).id;
  std::map<uint32_t, table_size> sums;
  for (const auto& [partition, sizes] : replicas) {
    for (const auto& x : median_replica(sizes)->tables) {
      auto& sum = sums[x.id];
      sum.id = x.id;
      sum.items += x.items;
      sum.bytes += x.bytes;
      sum.stream_bytes += x.stream_bytes;
      for (const auto& part : x.parts)
        add_part_size(part, sum.parts);
      // The source of a split may still have an outdated copy of the catalog.
      if (partition == catalog)
        sum.name = x.name;
    }
  }
  // After FLUSHDB, two tables can briefly have one name.
  std::map<std::string_view, const table_size*> by_name;
  for (const auto& [id, x] : sums)
    if (!x.name.empty())
      by_name[x.name] = &x;
  std::vector<table_size> result;
  result.reserve(by_name.size());
  for (const auto& [name, x] : by_name)
    result.push_back(*x);
  return result;
}

/// What the leader claims, or else what the replicas store. Either may be out
/// of date, and too high a size would evict keys while there is room.
room_claim claim_of_partition(uint32_t id, uint64_t stored_bytes,
                              const count_list& counts, uint64_t layout) {
  room_claim result{stored_bytes};
  for (const auto* count : counts)
    if (auto i = count->claims.find(id);
        i != count->claims.end() && count->layout == layout)
      result = {std::min(result.bytes, i->second.bytes), i->second.used_bytes,
                i->second.fixed_bytes};
  return result;
}

/// Only an ordered keyspace has tables, although any can have such keys.
uint64_t stream_bytes_of(const keyspace& ks, const partition_size& x) {
  uint64_t result = 0;
  if (ks.layout.is_ordered)
    for (const auto& table : x.tables)
      result += table.stream_bytes;
  return std::min(result, x.bytes);
}

data_count total_of_partitions(const keyspace& ks, const count_list& counts) {
  std::unordered_map<uint32_t, replica_sizes> replicas;
  for (const auto* count : counts)
    if (count->layout == layout_version(ks))
      for (const auto& x : count->partitions)
        replicas[x.id].push_back(&x);
  data_count result{0, 0, 0, true};
  result.layout = layout_version(ks);
  if (ks.layout.is_ordered)
    result.tables = total_of_tables(ks, replicas);
  for (const auto& range : partition_ranges(ks)) {
    const auto* median = median_replica(replicas[range.id]);
    result.is_complete = result.is_complete && median != nullptr;
    if (median == nullptr)
      continue;
    result.keys += median->keys;
    result.partitions.push_back({range.id, median->keys, median->bytes});
    auto stream_bytes = stream_bytes_of(ks, *median);
    result.bytes += median->bytes - stream_bytes;
    result.stream_bytes += stream_bytes;
    if (ks.evicts())
      result.claims[range.id]
        = claim_of_partition(range.id, median->bytes, counts, result.layout);
  }
  return result;
}

/// For keyspaces and tables.
template <class Usage>
void sum_rates(const std::vector<const Usage*>& members, uint32_t max_rate,
               Usage& total) {
  std::vector<uint64_t> demands;
  for (const auto* x : members) {
    total.rate += x->rate;
    total.is_throttled = total.is_throttled || x->is_throttled;
    total.is_stream_trimmed = total.is_stream_trimmed || x->is_stream_trimmed;
    demands.push_back(x->is_throttled ? UINT64_MAX : x->rate);
  }
  total.member_millirate = static_cast<uint64_t>(
    1000 * rate_per_member(max_rate, std::move(demands)));
}

void sum_table_rates(const std::vector<const keyspace_usage*>& members,
                     const table_quota_list& quotas, keyspace_usage& total) {
  std::unordered_map<uint32_t, std::vector<const table_rate*>> rates;
  for (const auto* row : members)
    for (const auto& [id, x] : row->table_rates)
      rates[id].push_back(&x);
  for (const auto& x : total.data.tables)
    if (auto i = rates.find(x.id); i != rates.end())
      sum_rates(i->second, quotas.of(x.name).max_rate, total.table_rates[x.id]);
}

} // namespace

void usage_collector::add(member_index from, usage_list report,
                          uint64_t now_ms) {
  if (reports_.empty() || now_ms > last_report_ms_ + usage_report_lifetime_ms)
    collects_since_ms_ = now_ms;
  last_report_ms_ = now_ms;
  reports_[from] = {now_ms, std::move(report)};
}

void usage_collector::forget_old_reports(uint64_t now_ms) {
  for (auto i = reports_.begin(); i != reports_.end();)
    i = now_ms > i->second.at_ms + usage_report_lifetime_ms ? reports_.erase(i)
                                                            : std::next(i);
}

std::optional<usage_list> usage_collector::totals(const epoch& x,
                                                  uint64_t now_ms) {
  forget_old_reports(now_ms);
  if (reports_.empty() || now_ms < collects_since_ms_ + usage_warm_up_ms)
    return std::nullopt;
  std::unordered_map<uint32_t, std::vector<const keyspace_usage*>> rows;
  for (const auto& [member, report] : reports_)
    for (const auto& row : report.rows)
      rows[row.keyspace].push_back(&row);
  usage_list result;
  for (const auto& ks : x.keyspaces) {
    if (ks.removed)
      continue;
    auto& total = result.emplace_back();
    total.keyspace = keyspace_id(ks.name);
    const auto& members = rows[total.keyspace];
    count_list counts;
    counts.reserve(members.size());
    for (const auto* row : members)
      counts.push_back(&row->data);
    // A cache has one copy, and the items of a member that is down are gone.
    total.data = ks.is_cache()          ? sum_of(counts)
                 : ks.is_linearizable() ? total_of_partitions(ks, counts)
                                        : total_of_slots(ks, counts);
    sum_rates(members, ks.quota.max_rate, total);
    sum_table_rates(members, table_quota_list{ks}, total);
  }
  return result;
}

data_count held_total::update(const data_count& next, uint64_t now_ms) {
  constexpr uint64_t max_gap_ms = 60'000;
  if (next.is_complete) {
    complete_ = next;
    complete_ms_ = now_ms;
  }
  auto is_held = complete_.is_complete && now_ms < complete_ms_ + max_gap_ms;
  auto result = is_held && complete_.bytes > next.bytes ? complete_ : next;
  if (is_held)
    result.tables = complete_.tables;
  result.is_complete = next.is_complete;
  return result;
}

} // namespace covey::core
