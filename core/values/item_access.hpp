// One key as a cache sees it: a string, an expiry and a version.

#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace covey::core {

struct item {
  /// Valid until the key is changed.
  std::string_view value;
  /// Milliseconds since 1970; 0: never.
  uint64_t expires_at_ms = 0;
  /// Never 0. A key does not get the same version twice.
  uint64_t version = 0;
  // Only a cache keyspace tracks reads.
  uint32_t idle_s = 0;
  bool was_read = false;
};

struct item_context {
  /// Items expire by this time, in milliseconds since 1970.
  uint64_t now_ms = 0;
  /// A time to live counts from this time, which is not earlier.
  uint64_t latest_ms = 0;
  /// For values without an expiry of their own; 0: none.
  uint64_t default_ttl_ms = 0;
  size_t max_value_bytes = 1 << 20;
  /// A `store` would fail the whole request.
  bool refuses_values = false;
};

/// The calls on one object are atomic together.
class item_access {
public:
  virtual ~item_access() = default;

  virtual const item_context& context() const = 0;
  virtual std::optional<item> find() = 0;
  /// As `find`, but it may return only the first bytes of a large string.
  virtual std::optional<item> find_start() {
    return find();
  }
  /// Counts the last `find` as a hit or a miss. With `marks`, a hit also
  /// protects the item from eviction.
  virtual void count_read(bool marks) = 0;
  /// Returns the version, or 0 if the value is too large. `value` must not be a
  /// view of a stored item. A cache keeps `same_version` unless it is 0.
  virtual uint64_t store(std::string_view value, uint64_t expires_at_ms,
                         uint64_t same_version)
    = 0;
  /// The last `find` must have succeeded. Returns the version, which changes
  /// only in a linearizable keyspace.
  virtual uint64_t set_expiry(uint64_t expires_at_ms) = 0;
  virtual void remove() = 0;
};

} // namespace covey::core
