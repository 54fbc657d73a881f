// One lasting fault, during which the other nodes must serve at normal speed.

#pragma once

#include "covey/tests/simulation/faults/scenario.hpp"
#include "covey/tests/simulation/world/sim_net.hpp"

namespace covey::simulation {

/// Consecutive seeds go through the kinds of `lasting_fault`. Transactions run
/// through all nodes meanwhile, and must be strictly serializable.
scenario_result run_sick_scenario(caf::actor_system& sys, sim_net& net,
                                  const scenario_options& options);

} // namespace covey::simulation
