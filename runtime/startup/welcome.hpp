// What a node that was started without a configuration file prints for people.

#pragma once

#include "covey/runtime/config/config.hpp"

#include <string>

namespace covey::runtime {

/// Several lines: the ports, how to connect to them, and the data directory.
std::string welcome_text(const node_config& config);

} // namespace covey::runtime
