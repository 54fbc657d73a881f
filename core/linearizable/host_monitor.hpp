// Detects the failure of other partition hosts, for the groups that sleep.

#pragma once

#include "covey/core/linearizable/batch.hpp"

#include <map>

namespace covey::core {

/// One of a peer's partition hosts, or with the default share all of them.
struct peer_host {
  member_index member = 0;
  host_share share;
};

/// The default share comes first among those of a member.
inline bool operator<(const peer_host& x, const peer_host& y) {
  return std::tie(x.member, x.share.workers, x.share.worker)
         < std::tie(y.member, y.share.workers, y.share.worker);
}

/// Idle groups have no timers. Instead, hosts that share any group exchange one
/// heartbeat, and every frame counts as one. Each host of a peer is watched
/// separately, because it may stall or fail while the others run.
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
  void disconnected(member_index peer);
  /// Whether the host that drives `partition` at `peer` is sending frames.
  bool is_alive(member_index peer, const partition_id& partition) const;
  /// Returns the hosts that have just fallen silent.
  /// With `excuses_silence`, all hosts count as heard.
  std::vector<peer_host> tick(bool excuses_silence = false);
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
  std::map<peer_host, contact> heard_;
};

} // namespace covey::core
