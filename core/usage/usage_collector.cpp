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

data_count total_of_partitions(const keyspace& ks, const count_list& counts) {
  std::unordered_map<uint32_t, std::vector<partition_size>> replicas;
  for (const auto* count : counts)
    if (count->layout == layout_version(ks))
      for (const auto& x : count->partitions)
        replicas[x.id].push_back(x);
  data_count result{0, 0, 0, true};
  for (const auto& range : partition_ranges(ks)) {
    auto& sizes = replicas[range.id];
    result.is_complete = result.is_complete && !sizes.empty();
    if (sizes.empty())
      continue;
    // The median ignores a replica that lags.
    std::sort(sizes.begin(), sizes.end(), [](const auto& x, const auto& y) {
      return x.bytes < y.bytes;
    });
    const auto& median = sizes[(sizes.size() - 1) / 2];
    result.keys += median.keys;
    result.bytes += median.bytes;
  }
  return result;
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
    count_list counts;
    std::vector<uint64_t> demands;
    for (const auto* row : rows[total.keyspace]) {
      total.rate += row->rate;
      total.is_throttled = total.is_throttled || row->is_throttled;
      demands.push_back(row->is_throttled ? UINT64_MAX : row->rate);
      counts.push_back(&row->data);
    }
    total.member_millirate = static_cast<uint64_t>(
      1000 * rate_per_member(ks.quota.max_rate, std::move(demands)));
    // A cache has one copy, and the items of a member that is down are gone.
    total.data = ks.is_cache()          ? sum_of(counts)
                 : ks.is_linearizable() ? total_of_partitions(ks, counts)
                                        : total_of_slots(ks, counts);
  }
  return result;
}

data_count held_total::update(const data_count& next, uint64_t now_ms) {
  constexpr uint64_t max_gap_ms = 60'000;
  if (next.is_complete) {
    complete_ = next;
    complete_ms_ = now_ms;
  }
  auto result
    = now_ms < complete_ms_ + max_gap_ms && complete_.bytes > next.bytes
        ? complete_
        : next;
  result.is_complete = next.is_complete;
  return result;
}

} // namespace covey::core
