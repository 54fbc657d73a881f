// A lane: an extra connection to a peer for the requests of one worker.

#pragma once

#include "covey/actors/cluster/link_actor.hpp"
#include "covey/actors/cluster/peer_channel.hpp"
#include "covey/core/cluster/ring/member_address.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <optional>
#include <string>

namespace covey {

struct peer_lane_config {
  peer_link_config link;
  /// Told when the lane is ready. It monitors and stops the lane.
  lane_owner_actor owner;
  request_servers servers;
  /// With a `remote`, the lane responds to that actor's hello. Without one, it
  /// dials `address` and sends `hello`.
  channel_session session;
  core::member_address address;
  wire::PeerHello hello;
};

/// A lane lives within one session of its link. It never reconnects: on any
/// failure it exits, with the reason as the context of the error.
class peer_lane_state {
public:
  explicit peer_lane_state(peer_lane_actor::pointer self) : self_(self) {}

  peer_lane_actor::behavior_type start(const peer_lane_config& config,
                                       const node_context_ptr& node,
                                       const connector_actor& connector);
  /// False if the batch belongs to no open session.
  bool receive(uint64_t session, uint64_t acknowledged,
               core::shared_bytes bytes);

  static inline constexpr const char* name = "peer-lane";

private:
  peer_lane_actor::behavior_type handlers();
  void dial(const connector_actor& connector);
  void accept();
  void open(const peer_link_actor& remote, uint64_t peer_clock_us);
  void tick();
  void fail(const std::string& why);
  void schedule_flush();

  peer_lane_actor::pointer self_;
  peer_lane_config config_;
  node_context_ptr node_;
  connector_actor connector_;
  /// Constructed by `start`.
  std::optional<peer_channel> channel_;
  uint64_t handshake_deadline_ms_ = 0;
  /// The other end has sent a batch, and the owner has been told.
  bool ready_ = false;
  bool flush_scheduled_ = false;
};

/// `connector` is null for a lane that the peer has dialled. Otherwise it ends
/// with the lane.
peer_lane_actor::behavior_type
peer_lane(link_actor<peer_lane_state, peer_lane_actor>* self,
          const peer_lane_config& config, const node_context_ptr& node,
          const connector_actor& connector);

} // namespace covey
