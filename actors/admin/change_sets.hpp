// Turns an APPLY request into one epoch change.

#pragma once

#include "covey/actors/admin/keyspace_changes.hpp"

#include <functional>
#include <vector>

namespace covey {

/// Returns why this node cannot use the values, or nothing.
using settings_check
  = std::function<std::string(const core::cluster_settings&)>;

struct change_set_plan {
  keyspace_plan whole;
  /// The reply must wait for the logs of these keyspaces' partitions.
  std::vector<std::string> awaited{};
  /// The reply must wait until no owner of a removed cache can serve it.
  bool removes_cache = false;
};

/// `check` may be empty: then no setting is accepted.
change_set_plan plan_change_set(const wire::UserRequest& in,
                                const cluster_snapshot& cluster,
                                const settings_check& check);

} // namespace covey
