// What a linearizable keyspace does at its size quota.

#pragma once

#include <array>
#include <atomic>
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

/// How large one partition may be, given what the others store. The sizes are
/// in ascending order (docs/internals/design/usage.md#eviction).
struct eviction_limits {
  /// The partition keeps this much, however the others grow.
  uint64_t reserve_bytes = 0;
  /// Above this size it evicts idle keys.
  uint64_t idle_bytes = 0;
  /// Above this size it also evicts keys that are in use.
  uint64_t used_bytes = 0;
  /// Above this size no other partition can make room, so it refuses writes if
  /// it has nothing to evict. Unlike the others, it may be below the reserve.
  uint64_t full_bytes = 0;
  /// Of the whole keyspace. 0: there are no limits.
  uint64_t quota_bytes = 0;
};

/// The limits of one of `partitions` while the others are empty or unknown.
constexpr eviction_limits limits_alone(uint64_t quota_bytes,
                                       uint64_t partitions = 1) {
  return {quota_bytes / 16 / partitions, quota_bytes, quota_bytes, quota_bytes,
          quota_bytes};
}

/// What a leader knows about the room that its partition needs.
struct room_claim {
  uint64_t bytes = 0;
  /// The size at which it has last found no idle key, or 0.
  uint64_t used_bytes = 0;
  /// The size at which it has last found nothing to evict, or 0.
  uint64_t fixed_bytes = 0;
};

/// Of one partition.
struct eviction_settings {
  eviction_policy policy = eviction_policy::noeviction;
  /// The share of the partition's slots, at which a leader of release 0.5.0
  /// evicts. UINT64_MAX pauses eviction.
  uint64_t max_bytes = 0;
  /// The number of keys whose reads the leader remembers.
  uint64_t tracked_keys = 0;
  // These two are not logged.
  eviction_limits limits{};
  /// Counts the writes that are refused. May be null.
  std::atomic<uint64_t>* refusals = nullptr;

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
