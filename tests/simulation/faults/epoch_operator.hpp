// An operator who changes keyspaces and members while the cluster runs.

#pragma once

#include "covey/tests/simulation/world/sim_cluster.hpp"

#include <optional>
#include <string>

namespace covey::simulation {

/// Another replication for the keyspaces of the first epoch.
core::alter_keyspace draw_replication(sim_net& net, const sim_cluster& cluster);

/// Asks the keeper of one node or another for changes: keyspaces are added and
/// altered; in clusters that have more nodes than homes, weights change, so
/// that slots move, the replication too, and some of these changes are
/// cancelled.
class epoch_operator {
public:
  epoch_operator(sim_net& net, sim_cluster& cluster, bool idle);

  /// Asks for a change, perhaps.
  void act();

private:
  std::optional<core::epoch_change> draw(const core::epoch& known);

  sim_net& net_;
  sim_cluster& cluster_;
  bool idle_;
  bool moves_;
  bool replicates_;
  uint32_t added_ = 0;
};

} // namespace covey::simulation
