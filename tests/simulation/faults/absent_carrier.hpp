// Purging in a cluster that is large enough to have members outside a slot's
// preference list.

#pragma once

#include "covey/tests/simulation/faults/scenario.hpp"
#include "covey/tests/simulation/world/sim_net.hpp"

#include <caf/fwd.hpp>

namespace covey::simulation {

/// Whether only this scenario can find the bug.
bool breaks_carriers(planted_bug bug);

/// One member goes down with a hint for keys that are then deleted. While it is
/// down, those keys must stay, and deleted keys of a slot that it cannot carry
/// must be purged. In even seeds, an epoch first takes it out of the hint's
/// preference list. After its return, all deleted keys must be purged.
scenario_result run_absent_carrier(caf::actor_system& sys, sim_net& net,
                                   const scenario_options& options);

} // namespace covey::simulation
