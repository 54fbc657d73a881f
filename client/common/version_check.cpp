#include "covey/client/common/version_check.hpp"

#include "covey/core/cluster/ring/feature.hpp"

#include <set>

namespace covey::client {

bool is_cluster_too_old(const wire::StatusReply& status) {
  const auto& upgrade = status.upgrade();
  auto is_undecided = status.has_upgrade() && upgrade.cluster_version().empty();
  return status.code() == 0 && !is_undecided
         && upgrade.level() < core::oldest_cluster_version;
}

failure check_cluster_version(const common_arguments& opts, client& kv) {
  const std::set<std::string> checked_commands{
    "apply",  "backup",   "balance", "changes",  "compact", "describe",
    "import", "keyspace", "restore", "settings", "top",     "user"};
  if (checked_commands.count(opts.command) == 0
      || !is_cluster_too_old(kv.describe(opts.request)))
    return {};
  return {errc::change_refused,
          "the cluster version is below 0.6.0; upgrade all nodes to 0.6.0 and "
          "run 'covey upgrade finish', or use the covey command of the nodes' "
          "release"};
}

} // namespace covey::client
