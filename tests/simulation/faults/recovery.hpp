// Waiting for a cluster to recover after its faults.

#pragma once

#include "covey/tests/simulation/faults/faults.hpp"
#include "covey/tests/simulation/faults/member_operator.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace covey::simulation {

/// The time limit for recovery.
std::chrono::seconds settling_time(const sim_cluster& cluster);

/// Ends faults and restarts nodes until all are connected, no membership change
/// is pending and all hints are replayed. False if the time limit passes.
bool await_recovery(sim_net& net, sim_cluster& cluster, faults& storm,
                    member_operator& members);

/// Waits up to 30 s for equal replicas. Returns the keys that still differ.
std::vector<std::string> await_convergence(sim_net& net, sim_cluster& cluster,
                                           faults& storm);

} // namespace covey::simulation
