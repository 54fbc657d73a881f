// The links of one simulated member.

#pragma once

#include "covey/actors/cluster/peer_link_config.hpp"
#include "covey/bench/members/network.hpp"
#include "covey/core/cluster/gossip/liveness.hpp"
#include "covey/core/flow/link_heartbeat.hpp"

#include <random>
#include <vector>

namespace covey::bench {

/// Stands in for the peer_link actors, with their default settings and their
/// rules for pings, timeouts and redial delays. The lower index dials, and the
/// higher one only probes the port.
class link_table {
public:
  link_table(network& net, core::member_index self, uint64_t seed)
    : net_(net), self_(self), random_(seed) {}

  void grow(size_t members);
  void tick(const core::liveness_view& view);
  /// A link to a member that is not up checks its connection at once.
  void wake(core::member_index m) {
    due_ms_[m] = 0;
  }

  enum class event : uint8_t { none, connected, refused, data };
  event receive(const frame& in);
  /// Dropped if the link is down.
  void send(core::member_index to, payload content);
  /// The process has been killed, and its kernel resets all connections.
  void reset_all();

  /// In no particular order.
  const std::vector<core::member_index>& connected() const {
    return connected_;
  }

private:
  static constexpr peer_link_config config{};

  struct link {
    core::link_heartbeat heartbeat{config.heartbeat_ms, config.timeout_ms};
    uint64_t next_attempt_ms = 0;
    uint32_t session = 0;
    uint16_t retries = 0;
    bool up = false;
  };

  void tick_link(core::member_index m, bool is_suspected);
  void retry(core::member_index m);
  void go_up(core::member_index m, uint32_t session);
  void go_down(core::member_index m);

  network& net_;
  core::member_index self_;
  std::mt19937_64 random_;
  std::vector<link> links_;
  /// By member: when its link next needs a tick.
  std::vector<uint64_t> due_ms_;
  std::vector<core::member_index> connected_;
};

} // namespace covey::bench
