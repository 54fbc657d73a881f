// The time of day, corrected by the cluster's clock.

#pragma once

#include "covey/messages/client.pb.h"

#include <cstdint>

namespace covey::client {

/// Makes `wall_clock_ms` go by the clock in `status` if this machine's is ahead
/// of it, so that no key is left out before its time.
void note_cluster_clock(const wire::StatusReply& status);
/// Milliseconds since 1970.
uint64_t wall_clock_ms();

} // namespace covey::client
