// Read-modify-write alone, under the faults that interrupt a round.

#pragma once

#include "covey/tests/simulation/faults/scenario.hpp"
#include "covey/tests/simulation/world/sim_net.hpp"

namespace covey::simulation {

/// True for the defects that this scenario is to find.
bool breaks_updates(planted_bug bug);

/// One seed in four has no faults and mixes in plain writes. The others pause,
/// restart, slow down and cut off nodes.
scenario_result run_update_scenario(caf::actor_system& sys, sim_net& net,
                                    const scenario_options& options);

} // namespace covey::simulation
