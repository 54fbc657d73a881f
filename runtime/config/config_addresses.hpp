// Checks of the addresses that a node listens on and advertises.

#pragma once

#include "covey/runtime/config/config.hpp"

#include <string>
#include <vector>

namespace covey::runtime {

/// One line for each problem.
std::vector<std::string> address_problems(const node_config& config);

/// True for "0.0.0.0" and "::".
bool is_wildcard(const std::string& address);

} // namespace covey::runtime
