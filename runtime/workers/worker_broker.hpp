// CAF's protocol broker, running on the event loop of one worker.

#pragma once

#include "covey/messages/network/middleman.hpp"

#include <caf/actor_system.hpp>

#include <cstdint>

namespace covey::runtime {

/// Each broker has its own connections and its own handles of remote actors,
/// which are `worker_proxy`s. Two brokers of one process can therefore both be
/// connected to the same remote process.
network::broker_place
spawn_worker_broker(caf::actor_system& sys, uint32_t worker,
                    caf::io::network::default_multiplexer& loop);

/// Closes the broker's connections and ends it. Blocks until its loop has done
/// so.
void stop_worker_broker(const network::broker_place& place);

} // namespace covey::runtime
