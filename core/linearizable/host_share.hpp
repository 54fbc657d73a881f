// Which of a node's workers drives which partition.

#pragma once

#include <cstdint>
#include <tuple>

namespace covey::core {

struct partition_id {
  /// The keyspace's instance.
  uint64_t instance = 0;
  uint32_t index = 0;
};

inline bool operator<(const partition_id& x, const partition_id& y) {
  return std::tie(x.instance, x.index) < std::tie(y.instance, y.index);
}

inline bool operator==(const partition_id& x, const partition_id& y) {
  return x.instance == y.instance && x.index == y.index;
}

/// The upper limit of `runtime.workers`.
inline constexpr uint32_t max_partition_hosts = 64;

/// The instance spreads keyspaces that have few partitions.
/// DO NOT CHANGE: nodes apply this to the hosts of their peers.
inline uint32_t worker_of(const partition_id& x, uint32_t workers) {
  return static_cast<uint32_t>((x.instance + x.index) % workers);
}

/// The partitions of one partition host. The default has all of them.
struct host_share {
  uint32_t worker = 0;
  uint32_t workers = 1;

  bool has(const partition_id& x) const {
    return worker_of(x, workers) == worker;
  }
};

} // namespace covey::core
