// How long the lock protocol waits before it takes silence for a failure.

#pragma once

#include <algorithm>
#include <cstdint>

namespace covey::core {

/// None of these limits how long a transaction may take. A step costs up to two
/// round trips: one to the leader, and one from there to a majority.
class lock_timeouts {
public:
  /// A longer round trip is an outage and not a distance.
  static constexpr uint32_t max_round_trip_ms = 1000;

  constexpr explicit lock_timeouts(uint32_t round_trip_ms = 0)
    : round_trip_ms_(std::min(round_trip_ms, max_round_trip_ms)) {}

  /// A refused operation comes again within this time, and a driver renews its
  /// parts this often.
  constexpr uint64_t contact_ms() const {
    return 250 + 3 * round_trip_ms_;
  }
  /// A part that has not been renewed for this long is *stuck*.
  constexpr uint64_t stuck_ms() const {
    return 2 * contact_ms();
  }
  /// The home aborts an attempt that has not been renewed for this long.
  constexpr uint64_t abort_ms() const {
    return stuck_ms() + 500;
  }
  /// After this time a step counts as lost, and a waiter as gone.
  constexpr uint64_t lost_ms() const {
    return 2 * abort_ms();
  }

private:
  uint64_t round_trip_ms_;
};

} // namespace covey::core
