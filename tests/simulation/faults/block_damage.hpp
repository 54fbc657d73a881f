// Bad blocks that appear on the disks of a running cluster.

#pragma once

#include "covey/tests/simulation/checks/coverage.hpp"
#include "covey/tests/simulation/world/sim_cluster.hpp"

namespace covey::simulation {

/// In each period of faults, one node's blocks go bad. A quorum write is
/// guaranteed only two copies, so its leaderless records are spared if the seed
/// also loses or restores a disk. The Raft log gives each replica the rows of a
/// partition, so other seeds damage those on a second node, too.
class block_damage {
public:
  /// With `feature::repair`, a scrubber finds the damage soon. Otherwise only
  /// reads do until the faults end.
  block_damage(sim_net& net, sim_cluster& cluster, const feature_set& drawn);

  void begin_period();
  void act();
  /// Whether a disk has damage that is not repaired.
  bool is_in_effect();

private:
  sim_net& net_;
  sim_cluster& cluster_;
  bool scrubs_;
  uint32_t percent_per_step_ = 0;
  host victim_ = 0;
  host second_victim_ = 0;
};

} // namespace covey::simulation
