// Finds out whether a machine refuses connections to a port.

#pragma once

#include "covey/messages/handles.hpp"

#include <caf/actor_system.hpp>

#include <chrono>

namespace covey::network {

/// Connects and closes at once. A knock takes up to `patience`, and delays no
/// other. It ends by an exit message.
knocker_actor spawn_knocker(caf::actor_system& sys,
                            std::chrono::milliseconds patience);

} // namespace covey::network
