// The sending side of one connection to a peer: batches, compression, and the
// pacing of large traffic.

#pragma once

#include "covey/actors/cluster/peer_link_config.hpp"
#include "covey/actors/cluster/peer_requests.hpp"
#include "covey/core/flow/credit_window.hpp"
#include "covey/core/flow/frame_pieces.hpp"
#include "covey/core/flow/transfer_window.hpp"
#include "covey/messages/burst.hpp"
#include "covey/messages/worker_proxy.hpp"

#include <string>
#include <string_view>

namespace covey {

struct channel_session {
  peer_link_actor remote;
  uint64_t id = 0;
  /// The peer's clock during the handshake.
  uint64_t peer_clock_us = 0;
};

/// Heartbeats, gossip and partition frames without a stream never wait. Other
/// frames belong to a stream, and wait while the window is full. Requests and
/// responses share one stream, so they keep their order.
///
/// While closed, it drops everything.
class link_sender {
public:
  link_sender(channel_owner self, const peer_link_config& config,
              node_context_ptr node);

  void open(channel_session session, bool crosses_data_centres);
  /// Drops all that was not sent.
  void close();
  bool is_open() const {
    return session_.remote != nullptr;
  }
  const channel_session& session() const {
    return session_;
  }
  /// Also counts the bytes that wait, except for those of partition frames.
  core::credit_window& credit() {
    return credit_;
  }
  const core::credit_window& credit() const {
    return credit_;
  }
  core::transfer_window& window() {
    return window_;
  }
  const core::transfer_window& window() const {
    return window_;
  }

  /// The next batch of requests and responses.
  std::string& requests() {
    return requests_;
  }
  void append_request(frame_kind kind,
                      const google::protobuf::MessageLite& message,
                      const raw_field& field = {});
  /// In the statistics, each entry of a compact frame counts as a frame.
  void count_frame() {
    ++frames_;
  }
  /// Adds a frame that never waits to the next batch.
  void append(frame_kind kind, const google::protobuf::MessageLite& message);
  void acknowledge_mark(uint64_t mark);
  /// Drops the frame if too many bytes wait or are in flight.
  void send(const partition_frame& frame);
  /// Sends a frame without waiting for `flush`.
  void send_now(frame_kind kind, std::string_view message);
  void flush();
  /// Batches tell the peer how many of its bytes have arrived.
  void note_received(size_t bytes) {
    received_ += bytes;
  }
  /// The next batch gets a mark if frames wait. A batch that overtakes the
  /// welcome is lost, and its mark must not block the window for good.
  void repeat_mark() {
    must_mark_ = !queue_.empty();
  }

private:
  /// The end of a batch, which is not copied into it.
  struct batch_tail {
    std::string header;
    std::string_view bytes;
    /// The bytes of the batch that belong to a stream, and those of them that
    /// the credit has counted while they waited.
    size_t paced_bytes = 0;
    size_t counted_bytes = 0;
    bool is_piece = false;
  };

  static batch_tail tail_of(frame_kind kind, std::string_view message);
  static batch_tail tail_of(const core::frame_piece& piece);
  /// Whether a frame of a stream may leave whole and at once.
  bool may_pass(uint64_t stream, size_t bytes) const;
  void enqueue(uint64_t stream, frame_kind kind, core::shared_bytes bytes);
  void send_waiting();
  void send_unpaced(const core::shared_bytes& partitions);
  /// Sends `batch` and `tail` as one batch, and leaves `batch` empty.
  void write(std::string& batch, const batch_tail& tail);

  channel_owner self_;
  node_context_ptr node_;
  uint64_t max_bytes_;
  channel_session session_;
  bool crosses_data_centres_ = false;
  /// Of `session_.remote`; null in a system without workers.
  const worker_proxy* proxy_ = nullptr;
  core::credit_window credit_;
  core::transfer_window window_;
  core::piece_queue queue_;
  /// The waiting partition frames' share of the node's memory for links.
  core::answer_charge backlog_;
  bool must_mark_ = false;
  /// The bytes received, and the count that the peer was last told.
  uint64_t received_ = 0;
  uint64_t reported_ = 0;
  /// The frames that never wait.
  std::string urgent_;
  std::string requests_;
  /// Frames that the statistics do not have yet.
  uint32_t frames_ = 0;
};

} // namespace covey
