// Finds out which risks of a plan concern data that exists.

#pragma once

#include "covey/client/description/cluster_plan.hpp"

namespace covey::client {

/// One line for each change of the plan that needs --delete-data. A keyspace
/// that cannot be read counts as having data.
std::vector<std::string> endangered_data(const cluster_plan& plan,
                                         const common_arguments& opts,
                                         client& kv);

} // namespace covey::client
