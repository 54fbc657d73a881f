#include "covey/core/usage/room_plan.hpp"

#include "covey/core/cluster/ring/partition_ranges.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// A partition gets at least `least`, and has no use for more than `most`.
struct room_demand {
  uint64_t slots = 0;
  uint64_t least = 0;
  uint64_t most = 0;

  /// A level is the size that a partition with all slots would have.
  uint64_t at_level(double level) const {
    auto share = level * static_cast<double>(slots) / slot_count;
    return std::max(least, static_cast<uint64_t>(share));
  }
};

/// The highest level at which `size_at` of all demands fits into `quota`.
template <class Size>
double highest_level(const std::vector<room_demand>& demands, uint64_t quota,
                     Size size_at) {
  constexpr int bisection_steps = 56;
  double low = 0;
  auto high = static_cast<double>(quota) * slot_count;
  for (int i = 0; i < bisection_steps; ++i) {
    auto level = (low + high) / 2;
    uint64_t sum = 0;
    for (const auto& x : demands)
      sum += std::min(size_at(x, level), quota + 1);
    (sum <= quota ? low : high) = level;
  }
  return low;
}

/// The size limit for each demand, by max-min fairness.
std::vector<uint64_t> divide_room(const std::vector<room_demand>& demands,
                                  uint64_t quota) {
  uint64_t wanted = 0;
  for (const auto& x : demands)
    wanted += x.most;
  auto is_scarce = wanted > quota;
  // With free room, the level is what each would keep if all of them grew.
  auto level = highest_level(
    demands, quota, [is_scarce](const room_demand& x, double at) {
      return is_scarce ? std::min(x.at_level(at), x.most) : x.at_level(at);
    });
  std::vector<uint64_t> result;
  result.reserve(demands.size());
  for (const auto& x : demands)
    result.push_back(
      std::max(x.at_level(level), is_scarce ? 0 : x.most + quota - wanted));
  return result;
}

room_claim claim_of(const partition_range& range, const data_count& total) {
  // A total from before the keyspace evicted keys has only the sum.
  if (total.claims.empty())
    return {
      share_of(total.bytes, range.slots.end - range.slots.first, slot_count)};
  auto i = total.claims.find(range.id);
  return i != total.claims.end() ? i->second : room_claim{};
}

eviction_limits limits_without_plan(const keyspace& ks) {
  return limits_alone(uint64_t{ks.quota.max_mb} << 20,
                      ks.partitions + ks.layout.added.size());
}

} // namespace

room_plan::room_plan(const keyspace& ks, const data_count& total) {
  // After a split, the sizes of the old ranges would count keys twice.
  if (!total.claims.empty() && total.layout != layout_version(ks))
    return;
  auto alone = limits_without_plan(ks);
  quota_bytes_ = alone.quota_bytes;
  layout_ = layout_version(ks);
  auto ranges = partition_ranges(ks);
  std::vector<room_demand> total_demands;
  std::vector<room_demand> used_keys;
  uint64_t fixed_sum = 0;
  for (const auto& range : ranges) {
    auto x = claim_of(range, total);
    auto fixed
      = std::min(std::max(x.fixed_bytes, alone.reserve_bytes), x.bytes);
    auto used = std::clamp(x.used_bytes, fixed, x.bytes);
    uint64_t slots = range.slots.end - range.slots.first;
    total_demands.push_back({slots, used, x.bytes});
    used_keys.push_back({slots, fixed, used});
    fixed_sum += fixed;
  }
  is_full_ = fixed_sum >= quota_bytes_;
  auto idle_limits = divide_room(total_demands, quota_bytes_);
  auto used_limits = divide_room(used_keys, quota_bytes_);
  for (size_t i = 0; i < ranges.size(); ++i) {
    auto& x = limits_[ranges[i].id] = alone;
    x.full_bytes -= std::min(quota_bytes_, fixed_sum - used_keys[i].least);
    x.used_bytes
      = std::max(x.reserve_bytes, std::min(used_limits[i], x.full_bytes));
    x.idle_bytes = std::clamp(idle_limits[i], x.reserve_bytes, x.used_bytes);
  }
}

eviction_limits room_plan::limits_of(const keyspace& ks,
                                     uint32_t partition) const {
  auto i = limits_.find(partition);
  return i != limits_.end() && layout_ == layout_version(ks)
             && quota_bytes_ == uint64_t{ks.quota.max_mb} << 20
           ? i->second
           : limits_without_plan(ks);
}

} // namespace covey::core
