// The clocks that a node goes by.

#pragma once

#include <cstdint>

namespace covey::runtime {

/// Of this machine, microseconds since 1970.
uint64_t wall_us();

/// Microseconds since the machine began, whatever its clock is set to. Unlike
/// std::chrono's steady clock it goes on while the machine sleeps: what was
/// asked for before has expired then.
uint64_t uptime_us();

/// `uptime_us`, read once for the message that an event loop is handling
/// (`message_clock`).
uint64_t message_uptime_us();

/// `wall_us` as of `message_uptime_us`. A change of the machine's clock shows
/// within a millisecond.
uint64_t message_wall_us();

uint64_t steady_ms();

} // namespace covey::runtime
