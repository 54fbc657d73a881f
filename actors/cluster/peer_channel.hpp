// The traffic of one session on one connection to a peer: batches, flow control
// and heartbeats. A peer link has one channel, and so has each of its lanes.

#pragma once

#include "covey/actors/cluster/outstanding_requests.hpp"
#include "covey/actors/cluster/peer_link_config.hpp"
#include "covey/actors/cluster/peer_requests.hpp"
#include "covey/actors/node/grouped.hpp"
#include "covey/core/flow/clock_offset.hpp"
#include "covey/core/flow/credit_window.hpp"
#include "covey/core/flow/link_heartbeat.hpp"
#include "covey/messages/burst.hpp"
#include "covey/messages/worker_proxy.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace covey {

struct channel_session {
  peer_link_actor remote;
  uint64_t id = 0;
  /// The peer's clock during the handshake.
  uint64_t peer_clock_us = 0;
  /// The peer is in another data centre and reads compressed batches.
  bool compresses = false;
};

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
    return session_.remote != nullptr;
  }
  const channel_session& session() const {
    return session_;
  }
  const core::credit_window& credit() const {
    return credit_;
  }
  const core::clock_offset& clock() const {
    return clock_;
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
  void append(frame_kind kind, const google::protobuf::MessageLite& message);
  /// Sends a frame in a batch of its own, ahead of what is queued.
  void send_now(frame_kind kind, std::string_view message);
  void flush();

  /// `acknowledged` is the peer's count of received bytes. The following two
  /// return an empty string, or the reason why the session must end.
  std::string receive(uint64_t acknowledged, std::string bytes);
  /// Expires requests and pings. `idle_ms` is the interval without requests.
  std::string tick(uint64_t idle_ms);
  /// `tick` has nothing to do before this time.
  uint64_t tick_due_ms(uint64_t idle_ms) const {
    return outstanding_.empty() ? heartbeat_.due_ms(idle_ms) : 0;
  }

private:
  const core::member& peer() const {
    return view_->at(config_.peer);
  }
  void append_request(const replica_op& op, uint64_t correlation);
  void append_ping();
  /// Sends `bytes` and `more_bytes` as one batch, and leaves `bytes` empty.
  void send_batch(std::string& bytes, uint32_t frames,
                  std::string_view more_bytes = {});
  void receive_frame(const core::shared_bytes& burst, frame_kind kind,
                     std::string_view message);
  void receive_heartbeat(frame_kind kind, std::string_view message);
  /// Refuses a response that this node has no memory for.
  void charge(replica_answer& answer);
  void complete(uint64_t correlation, replica_answer&& answer);

  channel_owner self_;
  peer_link_config config_;
  node_context_ptr node_;
  view_ptr view_;
  frame_handler on_frame_;
  channel_session session_;
  /// Of `session_.remote`; null in a system without workers.
  const worker_proxy* proxy_ = nullptr;
  core::credit_window credit_;
  core::clock_offset clock_;
  core::link_heartbeat heartbeat_;
  outstanding_requests outstanding_;
  peer_requests incoming_;
  grouped<replica_asker_actor, replica_answer> responses_;
  /// The bytes received, and the count that the peer was last told.
  uint64_t received_ = 0;
  uint64_t reported_ = 0;
  std::string batch_;
  uint32_t batch_frames_ = 0;
  // Reused to avoid allocations.
  wire::ReplicaRequest request_;
  wire::ReplicaAnswer answer_;
  wire::Forward forward_;
  wire::Forwarded forwarded_;
};

} // namespace covey
