// Lets several single nodes run on one machine, although each is given only the
// port of its clients.

#pragma once

#include "covey/runtime/config/config.hpp"

namespace covey::runtime {

/// As `parse_node_config`. But a single node with a DynamoDB port and without a
/// configuration file takes the next free ports if the defaults of `node.port`
/// and `http.port` are in use, and notes that in its `warnings`.
parse_result parse_with_spare_ports(int argc, const char* const* argv);

} // namespace covey::runtime
