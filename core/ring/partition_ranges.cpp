#include "covey/core/ring/partition_ranges.hpp"

#include <algorithm>
#include <set>

namespace covey::core {

namespace {

/// The first added partition that begins after `slot`.
auto added_after(const keyspace& ks, uint32_t slot) {
  const auto& added = ks.layout.added;
  return std::upper_bound(added.begin(), added.end(), slot,
                          [](uint32_t x, const added_partition& y) {
                            return x < y.first_slot;
                          });
}

partition_range partition_around(const keyspace& ks, uint32_t slot) {
  auto id = initial_partition_of(ks, slot);
  partition_range result{
    id, {first_slot_of_partition(ks, id), first_slot_of_partition(ks, id + 1)}};
  auto next = added_after(ks, slot);
  if (next != ks.layout.added.end())
    result.slots.end = std::min(result.slots.end, next->first_slot);
  if (next != ks.layout.added.begin()
      && (--next)->first_slot > result.slots.first) {
    result.id = next->id;
    result.slots.first = next->first_slot;
  }
  return result;
}

} // namespace

uint32_t partition_after_splits(const keyspace& ks, uint32_t slot) {
  return partition_around(ks, slot).id;
}

const added_partition* find_added_partition(const keyspace& ks, uint32_t id) {
  if (id < ks.partitions)
    return nullptr;
  for (const auto& x : ks.layout.added)
    if (x.id == id)
      return &x;
  const auto& pending = ks.layout.pending;
  return pending && pending->target.id == id ? &pending->target : nullptr;
}

slot_span range_around(const keyspace& ks, uint32_t slot) {
  return partition_around(ks, slot).slots;
}

slot_span range_of_partition(const keyspace& ks, uint32_t id) {
  if (id < ks.partitions)
    return range_around(ks, first_slot_of_partition(ks, id));
  const auto* added = find_added_partition(ks, id);
  if (added == nullptr)
    return {};
  auto found = partition_around(ks, added->first_slot);
  return found.id == id ? found.slots : slot_span{};
}

std::vector<partition_range> partition_ranges(const keyspace& ks) {
  std::vector<partition_range> result;
  for (uint32_t slot = 0; slot < slot_count; slot = result.back().slots.end)
    result.push_back(partition_around(ks, slot));
  return result;
}

std::vector<uint32_t> group_ids(const keyspace& ks) {
  std::vector<uint32_t> result;
  for (const auto& x : partition_ranges(ks))
    result.push_back(x.id);
  if (ks.layout.pending)
    result.push_back(ks.layout.pending->target.id);
  return result;
}

bool has_valid_layout(const keyspace& ks) {
  const auto& layout = ks.layout;
  if (layout.added.empty() && !layout.pending)
    return true;
  std::set<uint32_t> ids;
  auto is_valid = [&](const added_partition& x) {
    return x.id >= ks.partitions
           && x.id - ks.partitions < layout.targets_founded
           && ids.insert(x.id).second && x.placing_slot < slot_count
           && x.founders.size() <= max_replicas && x.first_slot < slot_count
           && x.first_slot % (slot_count / ks.partitions) != 0;
  };
  uint32_t previous = 0;
  for (const auto& x : layout.added) {
    if (!is_valid(x) || x.first_slot <= previous)
      return false;
    previous = x.first_slot;
  }
  if (const auto& x = layout.pending) {
    auto slot = x->target.first_slot;
    if (!is_valid(x->target) || partition_of(ks, slot) != x->source
        || range_around(ks, slot).first == slot)
      return false;
  }
  return layout.may_split && ks.instance != 0
         && ks.partitions + ids.size() <= max_partitions;
}

} // namespace covey::core
