// One direction of the connection between two simulated nodes.

#pragma once

#include "covey/core/flow/frame_pieces.hpp"
#include "covey/core/flow/transfer_window.hpp"
#include "covey/core/linearizable/frame_outbox.hpp"

#include <deque>
#include <map>

namespace covey::test {

struct link_quality {
  /// In one direction.
  uint32_t delay_ms = 0;
  /// 0: unlimited.
  uint64_t mbit_per_s = 0;
};

struct timed_frame {
  core::shared_bytes bytes;
  uint64_t sent_ms = 0;
};

/// It paces the frames of streams with the queue and the window of a real link.
/// Whatever is on the wire arrives in order.
class simulated_link {
public:
  explicit simulated_link(const link_quality& initial) : quality(initial) {}

  void send(core::outgoing_frame x, uint64_t now_ms) {
    auto size = x.bytes.size();
    if (x.stream == core::urgent_stream)
      return put_on_wire({timed_frame{std::move(x.bytes), now_ms}}, size,
                         now_ms * 1000);
    if (!queue_.admits(size))
      return;
    queued_[x.stream].push_back({x.bytes, now_ms});
    queue_.push(x.stream, 0, std::move(x.bytes));
  }

  /// The sender takes acknowledgements, and sends the pieces that fit.
  void run_sender(uint64_t now_ms) {
    auto now_us = now_ms * 1000;
    for (; !acks_.empty() && acks_.front().first <= now_us; acks_.pop_front())
      acknowledged_pieces
        += window_.acknowledged(acks_.front().second, now_us) ? 1 : 0;
    while (!queue_.empty() && window_.has_room(now_us)) {
      auto piece
        = queue_.pop(window_.piece_bytes(), window_.next_piece_bytes(now_us));
      packet x{std::nullopt, true, !piece.is_whole()};
      if (piece.is_last()) {
        auto& frames = queued_.at(piece.stream);
        x.frame = std::move(frames.front());
        frames.pop_front();
      }
      put_on_wire(std::move(x), piece.bytes.size(), now_us);
    }
  }

  /// The receiver adds the frames that are complete to `arrived`.
  void run_receiver(uint64_t now_ms) {
    for (; !wire_.empty() && wire_.front().arrival_us <= now_ms * 1000;
         wire_.pop_front()) {
      auto& x = wire_.front();
      received_pieces += x.is_piece ? 1 : 0;
      if (x.mark != 0)
        acks_.emplace_back((now_ms + quality.delay_ms) * 1000, x.mark);
      if (x.frame)
        arrived.push_back(std::move(*x.frame));
    }
  }

  link_quality quality;
  std::deque<timed_frame> arrived;
  uint32_t received_pieces = 0;
  uint32_t acknowledged_pieces = 0;

private:
  static constexpr uint64_t max_bytes = 64 << 20;

  struct packet {
    /// The frame that this packet completes.
    std::optional<timed_frame> frame;
    bool is_paced = false;
    bool is_piece = false;
    uint64_t mark = 0;
    uint64_t arrival_us = 0;
  };

  void put_on_wire(packet x, size_t bytes, uint64_t now_us) {
    if (x.is_piece || window_.needs_mark(bytes))
      x.mark = window_.next_mark();
    window_.sent({bytes, bytes, x.is_paced ? bytes : 0});
    if (x.mark != 0)
      window_.marked(now_us, x.is_piece);
    idle_at_us_ = std::max(idle_at_us_, now_us);
    if (quality.mbit_per_s != 0)
      idle_at_us_ += bytes * 8 / quality.mbit_per_s;
    x.arrival_us = idle_at_us_ + uint64_t{quality.delay_ms} * 1000;
    wire_.push_back(std::move(x));
  }

  core::piece_queue queue_{max_bytes};
  core::transfer_window window_{max_bytes / 4};
  /// The frames of `queue_`, by stream.
  std::map<uint64_t, std::deque<timed_frame>> queued_;
  std::deque<packet> wire_;
  uint64_t idle_at_us_ = 0;
  /// The times of arrival, and the marks.
  std::deque<std::pair<uint64_t, uint64_t>> acks_;
};

} // namespace covey::test
