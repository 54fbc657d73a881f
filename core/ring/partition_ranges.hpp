// Which partition of a linearizable keyspace has which slots.

#pragma once

#include "covey/core/ring/epoch.hpp"
#include "covey/core/ring/slot.hpp"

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

/// The ID of the partition that serves `slot`.
inline uint32_t partition_of(const keyspace& ks, uint32_t slot) {
  return ks.layout.added.empty() ? initial_partition_of(ks, slot)
                                 : partition_after_splits(ks, slot);
}

/// Also finds the target of the pending split. Null for an initial partition.
const added_partition* find_added_partition(const keyspace& ks, uint32_t id);

/// Also true for the target of the pending split.
inline bool has_partition(const keyspace& ks, uint32_t id) {
  return id < ks.partitions || find_added_partition(ks, id) != nullptr;
}

/// The slots of the partition that serves `slot`.
slot_span range_around(const keyspace& ks, uint32_t slot);
/// Empty unless the partition serves slots.
slot_span range_of_partition(const keyspace& ks, uint32_t id);

struct partition_range {
  uint32_t id = 0;
  slot_span slots;
};

/// The partitions that serve slots, in the order of the slots.
std::vector<partition_range> partition_ranges(const keyspace& ks);
/// The IDs of all Raft groups, including the target of the pending split.
std::vector<uint32_t> group_ids(const keyspace& ks);

/// Differs between two epochs if `partition_of` does.
inline uint64_t layout_version(const keyspace& ks) {
  return ks.layout.added.empty() ? 0
                                 : ks.instance << 16 | ks.layout.added.size();
}

/// `ks.partitions` must be valid.
bool has_valid_layout(const keyspace& ks);

} // namespace covey::core
