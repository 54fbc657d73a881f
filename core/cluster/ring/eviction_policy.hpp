// What a linearizable keyspace does at its size quota.

#pragma once

#include <array>
#include <cstdint>

namespace covey::core {

/// DO NOT REORDER: the numbers are stored.
enum class eviction_policy : uint8_t {
  noeviction,
  allkeys_lru,
  allkeys_lfu,
  volatile_lru,
  volatile_lfu,
};

/// Redis has the same names.
inline constexpr std::array eviction_policy_names{
  "noeviction", "allkeys-lru", "allkeys-lfu", "volatile-lru", "volatile-lfu"};

/// Of one partition.
struct eviction_settings {
  eviction_policy policy = eviction_policy::noeviction;
  uint64_t max_bytes = 0;
  /// The number of keys whose reads the leader remembers.
  uint64_t tracked_keys = 0;

  bool is_on() const {
    return policy != eviction_policy::noeviction;
  }
  bool needs_ttl() const {
    return policy >= eviction_policy::volatile_lru;
  }
  bool is_by_frequency() const {
    return policy == eviction_policy::allkeys_lfu
           || policy == eviction_policy::volatile_lfu;
  }
};

} // namespace covey::core
