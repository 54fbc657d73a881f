// Whether the members of an epoch have room for all replicas.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <string>

namespace covey::core {

/// Whether a slot would have more homes on its way than a ring can list.
bool moves_too_much(const epoch& x);

/// Replicas that `next` could not keep though `from` does: after a disaster
/// there may be too few members, but no change makes that worse. Empty if there
/// are none, else one line.
std::string lacks_more(const epoch& from, const epoch& next);

} // namespace covey::core
