#include "covey/client/common/version_check.hpp"

#include "covey/messages/status/upgrade_state.hpp"

#include <set>

namespace covey::client {

failure check_cluster_version(const common_arguments& opts, client& kv) {
  const std::set<std::string> checked_commands{
    "apply",  "backup",   "balance", "changes",  "compact", "describe",
    "import", "keyspace", "restore", "settings", "top",     "user"};
  if (checked_commands.count(opts.command) == 0
      || !is_too_old(kv.describe(opts.request)))
    return {};
  return {errc::change_refused,
          "the cluster version is below 0.6.0; upgrade all nodes to 0.6.0 and "
          "run 'covey upgrade finish', or use the covey command of the nodes' "
          "release"};
}

} // namespace covey::client
