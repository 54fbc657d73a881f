// How long the requests of some ports wait out a stall
// (docs/internals/design/ports.md).

#pragma once

#include <cstdint>

namespace covey::core {

/// A stall of nodes that is shorter than this only delays held requests.
inline constexpr uint64_t max_stall_ms = 10'000;

/// A held request fails after this time. The nodes need the rest to reconnect
/// and to elect a leader once the stall has ended.
inline constexpr uint64_t request_hold_ms = max_stall_ms + 3000;
inline constexpr uint64_t request_hold_us = request_hold_ms * 1000;

} // namespace covey::core
