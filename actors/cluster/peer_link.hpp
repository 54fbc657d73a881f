// The peer link: keeps a session with one peer, and carries its control
// traffic.

#pragma once

#include "covey/actors/cluster/link_lanes.hpp"
#include "covey/actors/cluster/peer_handshake.hpp"
#include "covey/actors/cluster/redial_planner.hpp"

#include <caf/stateful_actor.hpp>

#include <deque>

namespace covey {

/// The actors that a link serves or uses.
struct peer_link_collaborators {
  connector_actor connector;
  request_servers servers;
  /// May be empty if the node has one worker.
  lane_starter start_lane;
  std::vector<storage_shard_actor> shards;
  gossiper_actor gossiper;
  knocker_actor knocker;
  hint_store_actor hints;
  epoch_keeper_actor keeper;
  anti_entropy_actor repairs;
  slot_mover_actor mover;
  /// Null without a Redis port.
  bus_actor bus;
  /// May be null.
  surveyor_actor surveyor;
};

struct peer_link_holder;
using peer_link_pointer = link_actor<peer_link_holder, local_peer_link_actor>*;

/// A session begins with a hello and its welcome. Batches of other sessions are
/// dropped. When a session ends, all requests in flight fail at once.
class peer_link_state {
public:
  peer_link_state(peer_link_pointer self, const peer_link_config& config,
                  const node_context_ptr& node, peer_link_collaborators with);

  local_peer_link_actor::behavior_type start();
  /// False if the batch belongs to no open session.
  bool receive(uint64_t session, uint64_t acknowledged,
               core::shared_bytes bytes);

private:
  enum class phase : uint8_t { down, dialling, handshake, up };

  uint64_t now_ms() const;
  void set_view(view_ptr next);
  void schedule_flush();
  void flush();
  void on_stray_batch(uint64_t session);
  /// Passes a control frame to the actor that it is for.
  void take_frame(frame_kind kind, std::string_view message);
  /// Publishes the round-trip times and the clock of the peer's machine.
  void publish_clock(const wire::Pong& pong);
  /// The ping interval while there are no requests.
  uint64_t idle_ping_ms() const;
  /// Tells the ticker when this link next needs a tick.
  void schedule_tick();
  void tick();
  void dial();
  /// Tells the gossiper whether the peer's port refuses connections.
  void probe();
  void send_hello(const supervisor_actor& portal);
  void on_hello(const wire::PeerHello& in);
  void on_welcome(const wire::PeerWelcome& in);
  /// Begins the session of a valid hello or welcome.
  template <class Message>
  void begin_session(const peer_link_actor& remote, const Message& in);
  void renew_shards();
  /// Tells the peer the highest counters stored here for its incarnations.
  void send_known_counters(const incarnation_list& theirs);
  /// Moves the actor to the loop of its connection, so that batches need no
  /// change of threads.
  void follow_connection();
  void announce_up(uint64_t run, bool has_bus);
  void announce_down();
  void end_session(const std::string& why);
  void on_down(const caf::down_msg& down);

  peer_link_pointer self_;
  link_context cx_;
  peer_link_collaborators with_;
  std::mt19937_64 random_;
  peer_channel channel_;
  link_lanes lanes_;
  peer_handshake handshake_{cx_};
  redial_planner redial_{cx_};
  phase phase_ = phase::down;
  /// The peer's supervisor, if this node has dialled.
  supervisor_actor portal_;
  /// During the handshake, the ID that this node has proposed.
  uint64_t session_ = 0;
  uint64_t next_attempt_ms_ = 0;
  bool is_probing_ = false;
  bool flush_scheduled_ = false;
  /// Repair traffic, which waits behind requests.
  std::deque<exchange_frame> bulk_;
};

/// CAF 0.17 constructs the state of an actor without arguments.
struct peer_link_holder {
  bool receive(uint64_t session, uint64_t acknowledged,
               core::shared_bytes bytes) {
    return value->receive(session, acknowledged, std::move(bytes));
  }

  std::optional<peer_link_state> value;

  static inline constexpr const char* name = "peer-link";
};

local_peer_link_actor::behavior_type
peer_link(peer_link_pointer self, const peer_link_config& config,
          const node_context_ptr& node,
          const peer_link_collaborators& collaborators);

} // namespace covey
