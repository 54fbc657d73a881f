// A read at a Raft leader that has been replaced without noticing.

#pragma once

#include "covey/tests/simulation/world/sim_caller.hpp"

#include <string>

namespace covey::simulation {

/// Reads a key through each replica, and then overwrites it while its preferred
/// leader is frozen and cut off. That node must not serve the old value when it
/// continues. Returns a violation, or an empty string.
std::string read_at_deposed_leader(sim_net& net, sim_cluster& cluster,
                                   sim_caller& caller,
                                   const std::string& keyspace);

} // namespace covey::simulation
