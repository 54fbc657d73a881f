// Tells failed partition hosts from slow ones, and from slow links.

#pragma once

#include "covey/core/linearizable/batch.hpp"
#include "covey/core/linearizable/contact_clock.hpp"
#include "covey/core/raft/group_state.hpp"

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

/// What a node's link has measured of a peer. The node's own entry has only the
/// fitness.
struct link_state {
  uint32_t round_trip_ms = 0;
  /// Changes whenever a large transfer to or from the peer advances.
  uint32_t transfer_progress = 0;
  bool is_down = false;
  fitness as_leader = fitness::fit;
  /// The link is down, but the failure detector has not marked the peer down.
  bool is_hidden = false;
};

/// Idle groups have no timers. Instead, hosts that share any group exchange one
/// heartbeat, and every frame counts as one. Each host of a peer is watched
/// separately, because it may stall or fail while the others run.
class host_monitor {
public:
  enum class news : uint8_t {
    none,
    /// The host is back: its leaders should contact it.
    changed,
    /// The host may now have replicas whose messages it has dropped so far.
    new_epoch,
    /// The host's replicas have stopped or restarted: they lead nothing.
    lost,
  };

  explicit host_monitor(const raft::options& settings) : settings_(settings) {}

  news heard(member_index peer, const frame_header& header);
  void disconnected(member_index peer);
  /// Whether the host that drives `partition` at `peer` is sending frames.
  bool is_alive(member_index peer, const partition_id& partition) const;
  /// When that host was last heard. 0 unless it is alive, and if the frame
  /// arrived just after a pause of this host.
  uint64_t heard_ms(member_index peer, const partition_id& partition) const;
  /// When the leaders on that host last had their majorities, or 0 likewise.
  uint64_t majority_ms(member_index peer, const partition_id& partition) const;
  /// As `heard_ms`, for this host itself.
  uint64_t own_ms() const {
    return clock_.now_ms().value_or(0);
  }
  /// `links` has the state of each member's link. Returns the hosts that have
  /// just fallen silent. `now_ms` is monotonic.
  std::vector<peer_host> tick(const std::vector<link_state>& links,
                              uint64_t now_ms);
  /// Whether this tick sends heartbeats.
  bool is_heartbeat_due() const {
    return ticks_ % settings_.heartbeat_ticks == 0;
  }
  /// Whether a stall or a transfer explains why that host says nothing.
  bool excuses_silence(member_index peer, const partition_id& partition) const;
  /// Whether a large transfer with the peer has advanced within the timeout.
  bool is_transferring(member_index peer) const {
    return peer < links_.size() && ticks_ < links_[peer].transfers_until;
  }
  bool is_connected(member_index peer) const {
    return peer >= links_.size() || !links_[peer].state.is_down;
  }
  /// The first connected member from a `random` one on, except `self`.
  std::optional<member_index> connected_peer(member_index self,
                                             uint64_t random) const;
  bool is_hidden(member_index peer) const {
    return peer < links_.size() && links_[peer].state.is_hidden;
  }
  /// The members that are not fit, as of the last tick.
  const std::vector<std::pair<member_index, fitness>>& unfit() const {
    return unfit_;
  }
  /// To the most distant connected member.
  uint32_t round_trip_ms() const {
    return settings_.round_trip_ms;
  }
  uint64_t timeout_ms() const {
    return uint64_t{settings_.timeout_ticks()} * raft::tick_ms;
  }

private:
  struct contact {
    frame_header header;
    uint64_t tick = 0;
    uint64_t heard_ms = 0;
    /// The ticks since then that were not excused.
    uint32_t silent_ticks = 0;
  };
  struct link {
    link_state state;
    uint64_t transfers_until = 0;
  };

  const contact* find(member_index peer, const partition_id& partition) const;
  bool excuses(member_index peer, const contact& last) const;

  raft::options settings_;
  contact_clock clock_;
  uint64_t ticks_ = 0;
  std::map<peer_host, contact> heard_;
  std::vector<link> links_;
  std::vector<std::pair<member_index, fitness>> unfit_;
};

} // namespace covey::core
