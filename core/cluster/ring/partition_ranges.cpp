#include "covey/core/cluster/ring/partition_ranges.hpp"

#include "covey/core/base/check.hpp"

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

/// The partition of an ordered keyspace that follows `count` others.
partition_range ordered_partition(const keyspace& ks, size_t count) {
  const auto& added = ks.layout.added;
  auto id = count == 0 ? 0 : added[count - 1].id;
  return {id,
          {id % slot_count,
           count < added.size() ? added[count].first_slot : slot_count}};
}

/// How many partitions of an ordered keyspace precede that with this label.
size_t rank_of_label(const keyspace& ks, uint32_t label) {
  const auto& added = ks.layout.added;
  for (size_t i = 0; i < added.size(); ++i)
    if (added[i].first_slot == label)
      return i + 1;
  return 0;
}

/// The last partition of an ordered keyspace whose first key passes the test.
template <class Test>
partition_range last_ordered_partition(const keyspace& ks, Test test) {
  const auto& added = ks.layout.added;
  auto end = std::partition_point(added.begin(), added.end(),
                                  [&test](const added_partition& x) {
                                    return test(x.first_key);
                                  });
  return ordered_partition(ks, static_cast<size_t>(end - added.begin()));
}

bool has_valid_start(const keyspace& ks, const added_partition& x) {
  if (ks.layout.is_ordered)
    return x.first_slot != 0 && x.first_slot == x.id % slot_count
           && x.first_key == boundary_after(key_before(x.first_key));
  return x.first_slot % (slot_count / ks.partitions) != 0;
}

bool is_valid_split(const keyspace& ks, const pending_split& x) {
  if (ks.layout.is_ordered)
    return partition_with_key(ks, x.target.first_key).id == x.source
           && partition_before(ks, x.target.first_key).id == x.source;
  auto slot = x.target.first_slot;
  return partition_of(ks, slot) == x.source
         && range_around(ks, slot).first != slot;
}

bool is_valid_merge(const keyspace& ks, const pending_merge& x) {
  auto target = range_of_partition(ks, x.target);
  if (ks.layout.pending || target.empty() || x.source < ks.partitions)
    return false;
  if (x.retired)
    return x.retired->id == x.source
           && range_of_partition(ks, x.source).empty();
  return range_of_partition(ks, x.source).first == target.end;
}

} // namespace

partition_range partition_around(const keyspace& ks, uint32_t slot) {
  if (ks.layout.is_ordered)
    return ordered_partition(ks, rank_of_label(ks, slot));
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

partition_range partition_with_key(const keyspace& ks, std::string_view key) {
  if (!ks.layout.is_ordered)
    return partition_around(ks, slot_of(key, ks.hash_tags));
  return last_ordered_partition(ks, [key](std::string_view first) {
    return first <= key;
  });
}

partition_range partition_before(const keyspace& ks, std::string_view end) {
  return last_ordered_partition(ks, [end](std::string_view first) {
    return end.empty() || first < end;
  });
}

key_span keys_of_partition(const keyspace& ks, uint32_t id) {
  if (!ks.layout.is_ordered)
    return {};
  const auto& added = ks.layout.added;
  auto rank = rank_of_label(ks, id % slot_count);
  return {rank > 0 ? added[rank - 1].first_key : std::string{},
          rank < added.size() ? added[rank].first_key : std::string{}};
}

uint32_t partition_after_splits(const keyspace& ks, uint32_t slot) {
  return partition_around(ks, slot).id;
}

const added_partition* find_added_partition(const keyspace& ks, uint32_t id) {
  if (id < ks.partitions)
    return nullptr;
  for (const auto& x : ks.layout.added)
    if (x.id == id)
      return &x;
  if (const auto& merge = ks.layout.merge;
      merge && merge->retired && merge->source == id)
    return &*merge->retired;
  const auto& pending = ks.layout.pending;
  return pending && pending->target.id == id ? &pending->target : nullptr;
}

partition_bounds range_around(const keyspace& ks, uint32_t slot) {
  return partition_around(ks, slot).slots;
}

partition_bounds range_of_partition(const keyspace& ks, uint32_t id) {
  if (id < ks.partitions)
    return range_around(ks, first_slot_of_partition(ks, id));
  const auto* added = find_added_partition(ks, id);
  if (added == nullptr)
    return {};
  auto found = partition_around(ks, added->first_slot);
  return found.id == id ? found.slots : partition_bounds{};
}

slot_span slots_of_partition(const keyspace& ks, uint32_t id) {
  COVEY_CHECK(!ks.layout.is_ordered);
  auto [first, end] = range_of_partition(ks, id);
  return {first, end};
}

uint16_t reported_slot(const keyspace& ks, std::string_view key) {
  if (!ks.layout.is_ordered)
    return slot_of(key, ks.hash_tags);
  auto count = 1 + ks.layout.added.size();
  auto rank = rank_of_label(ks, partition_with_key(ks, key).slots.first);
  return static_cast<uint16_t>((rank * slot_count + count - 1) / count);
}

uint32_t partition_at_reported_slot(const keyspace& ks, uint32_t slot) {
  auto count = 1 + ks.layout.added.size();
  return ks.layout.is_ordered
           ? ordered_partition(ks, slot * count / slot_count).id
           : partition_of(ks, slot);
}

std::vector<partition_range> partition_ranges(const keyspace& ks) {
  std::vector<partition_range> result;
  for (uint32_t slot = 0; slot < slot_count; slot = result.back().slots.end)
    result.push_back(ks.layout.is_ordered ? ordered_partition(ks, result.size())
                                          : partition_around(ks, slot));
  return result;
}

std::vector<uint32_t> group_ids(const keyspace& ks) {
  std::vector<uint32_t> result;
  for (const auto& x : partition_ranges(ks))
    result.push_back(x.id);
  if (ks.layout.pending)
    result.push_back(ks.layout.pending->target.id);
  if (ks.layout.merge && ks.layout.merge->retired)
    result.push_back(ks.layout.merge->source);
  return result;
}

uint32_t feed_limit_mb(const keyspace& ks) {
  auto partitions
    = ks.partitions + static_cast<uint32_t>(ks.layout.added.size());
  if (ks.quota.max_mb == 0 || partitions == 0)
    return ks.feed.max_mb;
  return std::min(ks.feed.max_mb, std::max(ks.quota.max_mb / partitions, 1U));
}

bool has_valid_layout(const keyspace& ks) {
  const auto& layout = ks.layout;
  if (layout.added.empty() && !layout.pending && !layout.merge)
    return true;
  std::set<uint32_t> ids;
  auto is_valid = [&](const added_partition& x) {
    return x.id >= ks.partitions
           && x.id - ks.partitions < layout.targets_founded
           && ids.insert(layout.is_ordered ? x.first_slot : x.id).second
           && x.placing_slot < slot_count && x.founders.size() <= max_replicas
           && x.first_slot < slot_count && has_valid_start(ks, x);
  };
  auto is_misplaced = [&](const added_partition& x, const added_partition& y) {
    return layout.is_ordered ? x.first_key >= y.first_key
                             : x.first_slot >= y.first_slot;
  };
  const auto& added = layout.added;
  return std::all_of(added.begin(), added.end(), is_valid)
         && std::adjacent_find(added.begin(), added.end(), is_misplaced)
              == added.end()
         && (!layout.pending
             || (is_valid(layout.pending->target)
                 && is_valid_split(ks, *layout.pending)))
         && (!layout.merge || is_valid_merge(ks, *layout.merge))
         && layout.may_split && ks.instance != 0
         && ks.partitions + ids.size() <= max_partitions;
}

} // namespace covey::core
