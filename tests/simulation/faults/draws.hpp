// What a seed draws: its cluster, and what clients do.

#pragma once

#include "covey/tests/simulation/faults/scenario.hpp"
#include "covey/tests/simulation/world/sim_client.hpp"

namespace covey::simulation {

/// Whether only slots that move, and votes, can show it.
bool breaks_moves(planted_bug x);
/// Whether only lost disks can.
bool breaks_refills(planted_bug x);

/// Whether only nodes that take others for what they are not can.
bool breaks_identities(planted_bug x);

/// Whether only clusters with several data centres can show it.
bool breaks_data_centres(planted_bug x);

/// Whether `moved_slots` finds its members.
bool has_roles(const layout& shape);

/// As cluster_options::sorted_runs. Draws no random number.
bool has_sorted_runs(const scenario_options& options);

cluster_options draw_cluster(sim_net& net, const scenario_options& options);
workload draw_workload(sim_net& net, const scenario_options& options);

/// Whether puts to another data centre are looked at, once all is calm.
bool puts_far(const scenario_options& options, const cluster_options& shape);

} // namespace covey::simulation
