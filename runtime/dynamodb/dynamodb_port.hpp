// Opens the DynamoDB port.

#pragma once

#include "covey/runtime/config/config.hpp"
#include "covey/runtime/ports/basic_port.hpp"
#include "covey/storage/failure.hpp"

#include <memory>

namespace covey::runtime {

/// Null if the port cannot be opened. The caller adds `tls`, `clients` and
/// `latencies`.
std::shared_ptr<basic_port_config> open_dynamodb_port(const node_config& config,
                                                      storage::failure& error);

} // namespace covey::runtime
