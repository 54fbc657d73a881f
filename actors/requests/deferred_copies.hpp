// Copies of a put that its level does not need, and that wait for a batch.

#pragma once

#include "covey/actors/requests/path_context.hpp"

namespace covey {

/// Defers the copies for those of `replicas` that can wait. Returns the others.
core::home_set defer_copies(path_context& cx, pending_request& r,
                            core::home_set replicas);

/// Sends the copies of `r` that are still waiting with the next flush.
void release_copies(path_context& cx, const pending_request& r);

/// Updates the write latencies when the replica at `place` has stored `r`.
void record_write_latency(path_context& cx, const pending_request& r,
                          uint8_t place);

} // namespace covey
