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
    /// Harmless if the streams in `keyspace` are well within their new budget.
    is_near_stream_budget,
  };

  condition when = condition::always;
  std::string keyspace;
  /// Names the change and its effect.
  std::string text;
  /// Of the last two conditions.
  uint64_t quota_mb = 0;
};

/// Everything that `to` deletes, or hides from a port that served it in `from`.
std::vector<data_risk> data_risks(const epoch& from, const epoch& to,
                                  const port_keyspaces& configured);

/// For a cluster that has committed no epoch, so that its nodes follow their
/// files: why `edited` must not replace `used` at a start. Empty if it may.
std::string why_edit_endangers_data(const epoch& used, const epoch& edited);

} // namespace covey::core
