// Detects the failure of other partition hosts, for the groups that sleep.

#pragma once

#include "covey/core/consensus/batch.hpp"

#include <map>

namespace covey::core {

/// Idle groups have no timers. Instead, hosts that share any group exchange one
/// heartbeat, and every frame counts as one.
class host_monitor {
public:
  enum class news : uint8_t {
    none,
    /// The host is back or has a new epoch: its leaders should contact it.
    changed,
    /// The host's replicas have stopped or restarted: they lead nothing.
    lost,
  };

  host_monitor(uint32_t heartbeat_ticks, uint32_t timeout_ticks)
    : heartbeat_ticks_(heartbeat_ticks), timeout_ticks_(timeout_ticks) {}

  news heard(member_index peer, const frame_header& header);
  void disconnected(member_index peer) {
    heard_.erase(peer);
  }
  bool is_alive(member_index peer) const {
    return heard_.count(peer) != 0;
  }
  /// Returns the peers that have just fallen silent.
  std::vector<member_index> tick();
  /// Whether this tick sends heartbeats.
  bool is_heartbeat_due() const {
    return ticks_ % heartbeat_ticks_ == 0;
  }

private:
  struct contact {
    frame_header header;
    uint64_t tick = 0;
  };

  uint32_t heartbeat_ticks_;
  uint32_t timeout_ticks_;
  uint64_t ticks_ = 0;
  std::map<member_index, contact> heard_;
};

} // namespace covey::core
