// What speaks against a change of the members that an operator asks for.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/gossip/liveness.hpp"

#include <string>

namespace covey::core {

/// One line that says why not, and what to do instead; empty if nothing speaks
/// against it. Whoever lives goes on answering with what it has, so nobody is
/// declared gone before it is down; and whoever is down hands over nothing. All
/// who are to go on by themselves have to be there.
std::string objection(const epoch& x, const epoch_change& change,
                      const liveness_view& seen);

} // namespace covey::core
