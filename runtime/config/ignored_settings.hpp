// Keyspace settings of the configuration that the cluster's epoch overrides.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <set>
#include <string>
#include <vector>

namespace covey::runtime {

/// One warning, with the remedy, for each keyspace or setting of `configured`
/// that is not in effect in `current`. `written` has the names of the
/// settings that the operator has given.
std::vector<std::string>
ignored_settings(const std::vector<core::keyspace>& configured,
                 const core::epoch& current,
                 const std::set<std::string>& written);

} // namespace covey::runtime
