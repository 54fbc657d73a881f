// Where a member is reached, as people read it.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <string>

namespace covey::core {

/// "10.0.0.1:7101", "[::1]:7101".
std::string address_of(const member& m);

} // namespace covey::core
