// What the operator's program is told.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace covey::core {

/// As environment variables.
using scaling_call = std::map<std::string, std::string>;

/// Members that neither join nor leave.
size_t nodes_that_stay(const epoch& x);

/// Changes with each member that is new, and with nothing else.
uint32_t print_of_members(const epoch& x);

/// Of the order to add that is under way in `x`: start a machine.
scaling_call call_to_add(const epoch& x);

/// Of the same order, once it is given up: free that machine. `who` is the node
/// that was to join; null: none has tried.
scaling_call call_to_free(const epoch& x, const member* who);

/// Of the order to retire `gone`, whose slots are elsewhere.
scaling_call call_to_free(const epoch& x, const member& gone);

} // namespace covey::core
