// Translates between the balancer and the members' status replies.

#pragma once

#include "covey/core/cluster/changes/partition_planner.hpp"
#include "covey/core/cluster/scaling/scaling_advice.hpp"
#include "covey/messages/survey.hpp"

#include <vector>

namespace covey {

/// The rooms of the disks are not in a survey, and stay unknown.
core::balance_input balance_input_of(const cluster_survey& survey,
                                     const core::cluster_view& view,
                                     core::cluster_space space);

/// Names some data that has fewer copies than it should, or is empty.
std::string missing_copy_in(const cluster_survey& survey);

/// Adds the plan that was made for `view` and `in`.
void describe_plan(const core::balance_plan& plan,
                   const core::cluster_view& view,
                   const core::balance_input& in, wire::BalanceStatus& out);

/// Sets `node_load::leaders` of the members of `x` that the status names.
void add_leader_loads(const wire::BalanceStatus& status, const core::epoch& x,
                      std::vector<core::node_load>& loads);

} // namespace covey
