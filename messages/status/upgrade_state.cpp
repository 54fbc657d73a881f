#include "covey/messages/status/upgrade_state.hpp"

#include "covey/core/cluster/ring/releases.hpp"

namespace covey {

wire::UpgradeStatus upgrade_of(const wire::StatusReply& status) {
  if (status.has_upgrade())
    return status.upgrade();
  wire::UpgradeStatus result;
  result.set_cluster_version(core::release_of(0));
  std::string older;
  for (const auto& m : status.members())
    if (auto level
        = core::level_of_release(m.build().substr(0, m.build().find('-')));
        level && core::is_cluster_version(*level))
      result.set_unfinished(true);
    else
      older += (older.empty() ? "" : ", ") + m.name();
  result.set_obstacle("an older release still runs on "
                      + (older.empty() ? status.node() : older)
                      + " (upgrade every member)");
  return result;
}

std::string upgrade_advice(const wire::UpgradeStatus& x, char quote) {
  auto command = quote + std::string{"covey upgrade finish"} + quote;
  if (x.obstacle().empty())
    return "all members are upgraded; run " + command
           + " once you no longer need to roll back";
  return x.obstacle() + "; once that is fixed, run " + command;
}

} // namespace covey
