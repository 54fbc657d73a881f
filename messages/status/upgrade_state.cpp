#include "covey/messages/status/upgrade_state.hpp"

#include "covey/core/cluster/ring/feature.hpp"

namespace covey {

bool is_too_old(const wire::StatusReply& status) {
  // A new cluster names no version until its founders have met.
  const auto& x = status.upgrade();
  auto is_undecided = status.has_upgrade() && x.cluster_version().empty();
  return status.code() == 0 && !is_undecided
         && x.level() < core::oldest_cluster_version;
}

std::string upgrade_advice(const wire::UpgradeStatus& x, char quote) {
  auto command = quote + std::string{"covey upgrade finish"} + quote;
  if (x.obstacle().empty())
    return "all members are upgraded; run " + command
           + " once you no longer need to roll back";
  return x.obstacle() + "; once that is fixed, run " + command;
}

} // namespace covey
