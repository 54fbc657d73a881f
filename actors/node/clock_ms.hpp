// The actor system's monotonic clock as a plain number.

#pragma once

#include <caf/actor_clock.hpp>

#include <chrono>
#include <cstdint>

namespace covey {

inline uint64_t clock_ms(const caf::actor_clock& clock) {
  return static_cast<uint64_t>(
    std::chrono::duration_cast<std::chrono::milliseconds>(
      clock.now().time_since_epoch())
      .count());
}

} // namespace covey
