// The input and output of planning an administrative request.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/cluster/gossip/liveness.hpp"
#include "covey/messages/local.hpp"

#include <variant>

namespace covey {

/// The cluster as this node sees it. Valid while one message is handled.
struct cluster_snapshot {
  const node_context& node;
  const core::cluster_view& view;
  const core::liveness_view& liveness;
};

/// A change to propose, or the outcome if it is known without a proposal.
using change_plan = std::variant<core::epoch_change, epoch_outcome>;

} // namespace covey
