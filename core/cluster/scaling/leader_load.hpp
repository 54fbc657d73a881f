// Whether another node could take load from the leaders on a member.

#pragma once

#include "covey/core/cluster/changes/partition_planner.hpp"
#include "covey/core/cluster/scaling/scaling_advice.hpp"

namespace covey::core {

/// `worker` is from the plan for `view` and `in`. The result is all zero if the
/// plan does not tell whether a node would help.
leader_load judge_leaders(const cluster_view& view, const balance_input& in,
                          const worker_outlook& worker);

} // namespace covey::core
