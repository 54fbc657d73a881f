// What the planner knows about the disks and the data of a cluster.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <map>
#include <vector>

namespace covey::core {

/// A keyspace's instance, and the ID of one of its partitions.
using partition_ref = std::pair<uint64_t, uint32_t>;

/// A later step of a plan that relieves a disk in several moves.
struct pending_move {
  partition_ref partition;
  member_index from = 0;
  member_index to = 0;
};

/// All figures are in bytes.
struct member_disk {
  /// What the member's files may take above its reserve. 0 means unknown: the
  /// planner then neither prefers the member nor refuses it any data.
  uint64_t capacity = 0;
  /// What still fits before the disk counts as full.
  uint64_t room = 0;
  /// What its tables take.
  uint64_t used = 0;
  /// The member is up, so the planner may choose it for a replica.
  bool is_available = true;
};

/// The sizes of data are those of keys and values, for one copy.
struct cluster_space {
  /// By member index. Missing members have unknown disks.
  std::vector<member_disk> disks{};
  std::map<partition_ref, uint64_t> partition_bytes{};
  /// By replication group: the leaderless data in all its slots.
  std::map<uint32_t, uint64_t> group_bytes{};
  /// The disk space that one byte of data takes.
  double disk_ratio = 1;
  /// False while the sizes lack some data, as after a crash or a split.
  bool is_counted = true;

  member_disk disk_of(member_index m) const {
    return m < disks.size() ? disks[m] : member_disk{};
  }
  uint64_t bytes_of_partition(uint64_t instance, uint32_t id) const {
    auto i = partition_bytes.find({instance, id});
    return i != partition_bytes.end() ? i->second : 0;
  }
  uint64_t bytes_of_group(uint32_t group) const {
    auto i = group_bytes.find(group);
    return i != group_bytes.end() ? i->second : 0;
  }
  uint64_t total_bytes() const {
    uint64_t result = 0;
    for (const auto& x : partition_bytes)
      result += x.second;
    for (const auto& x : group_bytes)
      result += x.second;
    return result;
  }
};

} // namespace covey::core
