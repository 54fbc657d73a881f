// What a seed of the mixed scenario draws.

#pragma once

#include "covey/tests/simulation/checks/coverage.hpp"
#include "covey/tests/simulation/faults/faults.hpp"
#include "covey/tests/simulation/faults/scenario.hpp"

namespace covey::simulation {

/// Draws each policy, fault and change independently of all others. At least
/// one policy is in the result.
feature_set draw_features(sim_net& net);
/// Also draws each mechanism independently, and fewer faults and changes.
feature_set draw_features_with_mechanisms(sim_net& net);
bool has_mechanisms(const feature_set& drawn);

/// The features without which this bug cannot show; empty for the bugs of the
/// other scenarios.
feature_set features_needed_by(planted_bug bug);

std::vector<core::conflict_policy> policies_in(const feature_set& drawn);
std::vector<faults::kind> fault_kinds_in(const feature_set& drawn);
feature feature_of(faults::kind x);

/// A cluster with a scratch keyspace for each policy that was drawn.
cluster_options draw_mixed_cluster(sim_net& net, const feature_set& drawn,
                                   planted_bug planted);

} // namespace covey::simulation
