// The traffic of one session on one connection to a peer: batches, flow control
// and heartbeats. A peer link has one channel, and so has each of its lanes.

#pragma once

#include "covey/actors/cluster/link_sender.hpp"
#include "covey/actors/cluster/outstanding_requests.hpp"
#include "covey/core/flow/clock_offset.hpp"
#include "covey/core/flow/link_heartbeat.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace covey {

/// While closed, it refuses requests and drops everything else. The owning
/// actor calls `flush` when its mailbox is empty.
class peer_channel {
public:
  /// Gets the frames that the channel does not serve, and each pong.
  using frame_handler = std::function<void(frame_kind, std::string_view)>;

  peer_channel(channel_owner self, const peer_link_config& config,
               node_context_ptr node, request_servers servers,
               frame_handler on_frame = {});

  /// Queues the first ping.
  void open(channel_session session);
  /// Fails the requests in flight with `connection_lost`.
  void close();
  bool is_open() const {
    return sender_.is_open();
  }
  const channel_session& session() const {
    return sender_.session();
  }
  const core::credit_window& credit() const {
    return sender_.credit();
  }
  const core::clock_offset& clock() const {
    return clock_;
  }
  /// The lowest recent round trip; 0 before the first.
  uint64_t distance_us() const {
    return sender_.window().distance_us();
  }
  const view_ptr& view() const {
    return view_;
  }
  void set_view(view_ptr next) {
    view_ = std::move(next);
  }

  void send(replica_ops& ops);
  void send(replica_answers& answers);
  void send(const client_answers& answers);
  void send(const partition_frame& frame);
  /// Adds a frame to the next batch. It needs no credit.
  void append(frame_kind kind, const google::protobuf::MessageLite& message) {
    sender_.append(kind, message);
  }
  /// Sends a frame without waiting for `flush`. It needs no credit.
  void send_now(frame_kind kind, std::string_view message) {
    sender_.send_now(kind, message);
  }
  void flush();

  /// `acknowledged` is the peer's count of received bytes. The following two
  /// return an empty string, or the reason why the session must end.
  std::string receive(uint64_t acknowledged, core::shared_bytes bytes);
  /// Expires requests and pings. `idle_ms` is the interval without requests.
  std::string tick(uint64_t idle_ms);
  /// `tick` has nothing to do before this time.
  uint64_t tick_due_ms(uint64_t idle_ms) const {
    return outstanding_.empty() ? heartbeat_.due_ms(ping_ms(idle_ms)) : 0;
  }

private:
  const core::member& peer() const {
    return view_->at(config_.peer);
  }
  /// The distance must be known soon, even if the first ping was lost.
  uint64_t ping_ms(uint64_t idle_ms) const {
    return distance_us() == 0 ? config_.heartbeat_ms : idle_ms;
  }
  /// Appends a Protobuf frame.
  void append_request(const replica_op& op, uint64_t correlation);
  void append_ping();
  /// Both return false if a piece is invalid.
  bool receive_frames(const core::shared_bytes& burst, bool may_have_pieces);
  bool receive_piece(std::string_view message);
  /// Both return false if the rest of a compact frame is malformed.
  bool receive_frame(const core::shared_bytes& burst, frame_kind kind,
                     std::string_view message);
  bool receive_compact_answers(const core::shared_bytes& burst,
                               std::string_view message);
  void receive_heartbeat(frame_kind kind, std::string_view message);
  /// Refuses a response that this node has no memory for.
  void charge(replica_answer& answer);
  /// As `outstanding_requests::complete`.
  replica_answer* complete(uint64_t correlation);

  channel_owner self_;
  peer_link_config config_;
  node_context_ptr node_;
  view_ptr view_;
  frame_handler on_frame_;
  link_sender sender_;
  core::piece_assembler pieces_;
  core::clock_offset clock_;
  core::link_heartbeat heartbeat_;
  outstanding_requests outstanding_;
  peer_requests incoming_;
  // Reused to avoid allocations.
  wire::ReplicaRequest request_;
  wire::ReplicaAnswer answer_;
  wire::Forward forward_;
  wire::Forwarded forwarded_;
};

} // namespace covey
