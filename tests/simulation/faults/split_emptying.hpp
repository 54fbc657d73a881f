// A keyspace is emptied while a partition's majority is cut off.

#pragma once

#include "covey/tests/simulation/world/sim_caller.hpp"

#include <string>

namespace covey::simulation {

/// Cuts off two of a partition's three replicas, and empties the linearizable
/// keyspace through the other members. If that succeeds, the two must not serve
/// the old data. Returns a violation, or an empty string.
std::string empty_during_split(sim_net& net, sim_cluster& cluster,
                               sim_caller& caller, const std::string& keyspace);

} // namespace covey::simulation
