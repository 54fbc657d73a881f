// Sends a committed record to its replicas, once per remote data centre.

#pragma once

#include "covey/actors/coordinator/path_context.hpp"

namespace covey {

/// Sends the record of the put `r` directly to one replica.
void write_directly(path_context& cx, const pending_request& r,
                    uint8_t replica);

/// Sends the record to all of `replicas`. In each remote data centre one
/// replica relays it to the others.
void write_to_replicas(path_context& cx, pending_request& r,
                       core::home_set replicas);

/// Sends the record directly to replicas whose relay is taking too long.
void bypass_slow_relays(path_context& cx, pending_request& r);

} // namespace covey
