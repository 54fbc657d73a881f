// Recognizes the joins that look like a mistake. They wait for an operator.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <map>
#include <string>

namespace covey::core {

/// The waiting members of `x` that must not join by themselves, each with the
/// reason, such as "its rack R1 differs from r1 only in case".
std::map<member_index, std::string> doubtful_joins(const epoch& x);

} // namespace covey::core
