// The backup of a key that has outgrown the size limit by merging.

#pragma once

#include "covey/tests/simulation/world/sim_caller.hpp"

namespace covey::simulation {

/// Fills one key on each side of a network partition, reads the merged record
/// as a backup does, empties the keyspace and restores the record. Needs a
/// healthy cluster with `small_limits`, and a keyspace that keeps concurrent
/// writes. Returns the violation, if any.
std::string restore_merged_key(sim_net& net, sim_cluster& cluster,
                               sim_caller& caller, const std::string& keyspace);

} // namespace covey::simulation
