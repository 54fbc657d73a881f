// The guard of every command against changes that take data from applications.

#pragma once

#include "covey/client/description/cluster_plan.hpp"

namespace covey::client {

/// One line for each change of the plan that needs --delete-data. A keyspace
/// that cannot be read counts as having data.
std::vector<std::string> endangered_data(const cluster_plan& plan,
                                         const common_arguments& opts,
                                         client& kv);

/// For a command that makes one change, which `plan_change` adds to a plan.
/// Returns why the command must not go on without --delete-data. A dry run
/// prints that as a warning instead.
failure
guard_change(const std::function<std::string(cluster_plan&)>& plan_change,
             bool is_dry_run, const common_arguments& opts, client& kv);

/// The same for a request that adds or alters a keyspace. Unless it concerns
/// other keyspaces, the right admin on its own keyspace is enough.
failure guard_keyspace_change(const wire::KeyspaceRequest& request,
                              const common_arguments& opts, client& kv);

} // namespace covey::client
