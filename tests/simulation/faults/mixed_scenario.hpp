// The scenario in which any policy meets any fault and any change.

#pragma once

#include "covey/tests/simulation/faults/scenario.hpp"
#include "covey/tests/simulation/world/sim_net.hpp"

namespace covey::simulation {

bool needs_mixed_scenario(planted_bug bug);

/// With a planted bug, a seed that cannot show the bug returns at once. The
/// bug has no influence on what a seed draws.
scenario_result run_mixed_scenario(caf::actor_system& sys, sim_net& net,
                                   const scenario_options& options);

} // namespace covey::simulation
