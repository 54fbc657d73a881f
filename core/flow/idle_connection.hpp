// Keeps a connection between two nodes open while its link is idle.

#pragma once

#include "covey/core/flow/link_heartbeat.hpp"

#include <cstdint>

namespace covey::core {

/// CAF sends a heartbeat on each connection every second, and closes one that
/// is silent for 15 s. The pings of a link make both needless: each end hears
/// the answers to its own pings, whatever the interval of the other end is.
class idle_connection {
public:
  struct verdict {
    bool sends_heartbeat = false;
    /// The silence is expected, so CAF's timeout must start again.
    bool excuses_silence = false;
  };

  void note_output() {
    quiet_s_ = 0;
  }
  void note_link_input() {
    silent_s_ = 0;
  }
  /// Call it for each of CAF's heartbeats.
  verdict tick(uint64_t peers) {
    auto limit_s = 3 * longest_idle_ms(peers) / 1000;
    // Without a link, the peer may hear nothing but the heartbeats.
    if (++silent_s_ > limit_s)
      limit_s = caf_timeout_s;
    verdict result{++quiet_s_ > limit_s / 2,
                   silent_s_ + caf_timeout_s <= limit_s};
    if (result.sends_heartbeat)
      quiet_s_ = 0;
    return result;
  }

private:
  static constexpr uint64_t caf_timeout_s = 15;

  /// Since the last output.
  uint64_t quiet_s_ = 0;
  /// Since a link last delivered something. At first, there is no link.
  uint64_t silent_s_ = UINT32_MAX;
};

} // namespace covey::core
