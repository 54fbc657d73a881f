// Divides the size quota of an evicting keyspace among its partitions
// (docs/internals/design/usage.md#eviction).

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/usage/keyspace_usage.hpp"

#include <unordered_map>

namespace covey::core {

/// Each partition gets what it stores, and may take all free room. Once there
/// is none, the largest partitions shrink to a common level. Idle keys go
/// first, and keys in use only if that is not enough.
class room_plan {
public:
  /// Knows no sizes.
  room_plan() = default;
  /// `total` is of the cluster. `ks` evicts keys.
  room_plan(const keyspace& ks, const data_count& total);

  /// If the plan is for other ranges or another quota, the partition must only
  /// fit into the quota by itself.
  eviction_limits limits_of(const keyspace& ks, uint32_t partition) const;
  /// What cannot be evicted fills the quota, so writes are refused.
  bool is_full() const {
    return is_full_;
  }

private:
  uint64_t quota_bytes_ = 0;
  uint64_t layout_ = 0;
  bool is_full_ = false;
  std::unordered_map<uint32_t, eviction_limits> limits_;
};

} // namespace covey::core
