// Which partition of a linearizable keyspace has which slots.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/cluster/ring/slot.hpp"

namespace covey::core {

/// For `ks.partitions`: one past the last slot. `index` is not that of a
/// partition that a split has added.
inline uint32_t first_slot_of_partition(const keyspace& ks, uint32_t index) {
  return index * slot_count / ks.partitions;
}

inline uint32_t initial_partition_of(const keyspace& ks, uint32_t slot) {
  return slot * ks.partitions / slot_count;
}

uint32_t partition_after_splits(const keyspace& ks, uint32_t slot);

/// The ID of the partition that serves `slot`. In an ordered keyspace, that is
/// the partition with this label, or else the first.
inline uint32_t partition_of(const keyspace& ks, uint32_t slot) {
  return ks.layout.added.empty() ? initial_partition_of(ks, slot)
                                 : partition_after_splits(ks, slot);
}

/// Also finds the target of the pending split, and a retired partition. Null
/// for an initial partition.
const added_partition* find_added_partition(const keyspace& ks, uint32_t id);

/// Also true for the target of the pending split, and for a retired partition.
inline bool has_partition(const keyspace& ks, uint32_t id) {
  return id < ks.partitions || find_added_partition(ks, id) != nullptr;
}

/// Of the partition that serves `slot`.
partition_bounds range_around(const keyspace& ks, uint32_t slot);
/// Empty unless the partition serves slots.
partition_bounds range_of_partition(const keyspace& ks, uint32_t id);
/// The same as hash slots. `ks` must not be ordered.
slot_span slots_of_partition(const keyspace& ks, uint32_t id);

struct partition_range {
  uint32_t id = 0;
  partition_bounds slots;
};

partition_range partition_around(const keyspace& ks, uint32_t slot);
/// The partition that serves `key`.
partition_range partition_with_key(const keyspace& ks, std::string_view key);
/// In an ordered keyspace: the partition with the greatest keys below `end`. An
/// empty `end` stands after all keys.
partition_range partition_before(const keyspace& ks, std::string_view end);
/// Of a partition that serves keys. Unbounded unless the keyspace is ordered.
key_span keys_of_partition(const keyspace& ks, uint32_t id);

/// The slot in the rows of `key`.
inline uint16_t slot_in(const keyspace& ks, std::string_view key) {
  return ks.layout.is_ordered ? uint16_t{0} : slot_of(key, ks.hash_tags);
}

/// The slot of `key` in reports for operators. There, the partitions of an
/// ordered keyspace count as equal shares of the slots.
uint16_t reported_slot(const keyspace& ks, std::string_view key);
uint32_t partition_at_reported_slot(const keyspace& ks, uint32_t slot);

/// The partitions that serve slots, in the order of their ranges.
std::vector<partition_range> partition_ranges(const keyspace& ks);
/// The IDs of all Raft groups, including those that serve no slots.
std::vector<uint32_t> group_ids(const keyspace& ks);

/// Differs between two epochs if `partition_of` does.
inline uint64_t layout_version(const keyspace& ks) {
  auto changes = ks.layout.added.size() + uint64_t{2} * ks.layout.merges;
  return changes == 0 ? 0 : (ks.instance << 32) + changes;
}

/// The size limit of each partition's change feed, which is also at most an
/// equal share of the size quota.
uint32_t feed_limit_mb(const keyspace& ks);

/// `ks.partitions` must be valid.
bool has_valid_layout(const keyspace& ks);

} // namespace covey::core
