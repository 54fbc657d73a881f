// A mergeable keyspace under faults, membership changes and purging.

#pragma once

#include "covey/tests/simulation/faults/scenario.hpp"
#include "covey/tests/simulation/world/sim_net.hpp"

namespace covey::simulation {

/// True for the defects that this scenario is to find.
bool breaks_merges(planted_bug bug);

/// Uses the clusters and faults of the general scenario, and also splits the
/// network in two.
scenario_result run_merge_scenario(caf::actor_system& sys, sim_net& net,
                                   const scenario_options& options);

} // namespace covey::simulation
