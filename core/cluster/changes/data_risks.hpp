// The effects of a change that take data from applications.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/cluster/ring/port_keyspaces.hpp"

namespace covey::core {

struct data_risk {
  enum class condition : uint8_t {
    always,
    /// Harmless if `keyspace` is empty.
    has_keys,
    /// Harmless if `keyspace` is well within its new size quota.
    is_near_quota,
  };

  condition when = condition::always;
  std::string keyspace;
  /// Names the change and its effect.
  std::string text;
  /// Of `is_near_quota`.
  uint64_t quota_mb = 0;
};

/// Everything that `to` deletes, or hides from a port that served it in `from`.
std::vector<data_risk> data_risks(const epoch& from, const epoch& to,
                                  const port_keyspaces& configured);

} // namespace covey::core
