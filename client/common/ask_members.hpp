// Asks many nodes for their status at once.

#pragma once

#include "covey/client/common/cluster_options.hpp"

#include <chrono>
#include <vector>

namespace covey::client {

/// What each node says of itself, in the order of `nodes`; one that does not
/// answer within `patience`, or at all, has a code. A hundred nodes or so are
/// asked side by side, the others after them.
std::vector<wire::StatusReply>
ask_members(const std::vector<node_address>& nodes,
            const cluster_options& access, std::chrono::milliseconds patience,
            const wire::StatusRequest& request = {});

} // namespace covey::client
