// The lanes of one peer link: starts, announces and stops them.

#pragma once

#include "covey/actors/cluster/peer_lane.hpp"
#include "covey/core/flow/backoff.hpp"
#include "covey/core/flow/lane_plan.hpp"

#include <functional>
#include <optional>
#include <random>
#include <string>
#include <vector>

namespace covey {

/// Spawns a lane on `worker`. With `remote_worker`, the lane dials that worker
/// of the peer.
using lane_starter = std::function<peer_lane_actor(
  const peer_lane_config& config, uint32_t worker,
  std::optional<uint32_t> remote_worker)>;

/// Workers use the link itself until their lane is ready, so a lane that cannot
/// be opened only costs speed. Losing a ready lane must end the link's session,
/// because coordinators learn of lost requests only through `peer_down`.
class link_lanes {
public:
  link_lanes(local_peer_link_actor::pointer link,
             const peer_link_config& config, node_context_ptr node,
             request_servers servers, lane_starter start);
  ~link_lanes();
  link_lanes(const link_lanes&) = delete;
  link_lanes& operator=(const link_lanes&) = delete;

  /// For the node that has dialled the link.
  void dial(const channel_session& link_session, core::member_address address,
            uint32_t peer_workers, uint32_t peers);
  /// This function and the next return the reason why the link's
  /// session must end, or an empty string.
  std::string accept(const channel_session& link_session,
                     const wire::PeerHello& in, const peer_link_actor& from);
  std::string on_down(const caf::down_msg& down);
  /// Directs the workers of a ready lane to it.
  void on_ready(const caf::actor_addr& lane_address);
  void set_view(const view_ptr& view);
  /// Ticks the lanes, and dials those that are missing.
  void tick();
  void close();
  bool empty() const {
    return lanes_.empty();
  }

private:
  struct lane {
    /// Null while there is none.
    peer_lane_actor handle;
    uint64_t session = 0;
    bool ready = false;
    uint32_t attempts = 0;
    uint64_t next_attempt_ms = 0;
  };

  lane* find(const caf::actor_addr& address);
  peer_lane_config lane_config(channel_session session);
  void dial_lane(uint32_t number);
  void stop(lane& x);

  local_peer_link_actor::pointer link_;
  peer_link_config config_;
  node_context_ptr node_;
  request_servers servers_;
  lane_starter start_;
  std::mt19937_64 random_;
  std::vector<lane> lanes_;
  core::lane_plan ours_;
  // Set only while this node is the one that dials.
  std::optional<core::lane_plan> theirs_;
  uint64_t link_session_ = 0;
  core::member_address address_;
};

} // namespace covey
