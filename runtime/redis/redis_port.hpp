// Opening the Redis port that a configuration names.

#pragma once

#include "covey/runtime/config/config.hpp"
#include "covey/runtime/redis/redis_gateway.hpp"
#include "covey/runtime/wiring.hpp"
#include "covey/storage/failure.hpp"

#include <memory>

namespace covey::runtime {

/// With a socket that listens, and all that the configuration says; null, and
/// `error` says why, if it cannot.
std::shared_ptr<redis_gateway_config> open_redis_port(const node_config& config,
                                                      storage::failure& error);

/// For `wiring_options::redis_port`.
decltype(wiring_options::redis_port)
redis_port_starter(caf::actor_system& sys,
                   std::shared_ptr<redis_gateway_config> config);

} // namespace covey::runtime
