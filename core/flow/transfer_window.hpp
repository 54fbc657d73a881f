// How many bytes a connection may have in flight without filling the queues of
// its socket and of the network.

#pragma once

#include "covey/core/base/ring_queue.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace covey::core {

inline constexpr size_t min_piece_bytes = 16 << 10;
inline constexpr size_t max_piece_bytes = 64 << 10;

/// The sender puts a numbered *mark* into some batches, and the receiver
/// acknowledges it at once. The bytes in flight at a mark, divided by its round
/// trip, are the connection's rate. The window is what that rate delivers in
/// the lowest round trip plus `target_queue_us`.
///
/// Times are microseconds on a clock that all connections of a node share.
class transfer_window {
public:
  static constexpr uint64_t target_queue_us = 100'000;
  /// The lowest round trip is that of the last two periods with a sample.
  static constexpr uint64_t period_us = 10'000'000;

  struct batch {
    /// Before and after compression.
    size_t bytes = 0;
    size_t wire_bytes = 0;
    /// The part of `bytes` that had to ask for room.
    size_t paced_bytes = 0;
  };

  /// `max_bytes` limits the paced bytes in flight, however fast the link is.
  explicit transfer_window(uint64_t max_bytes) : max_bytes_(max_bytes) {}

  /// Whether a frame that has waited may send its next piece.
  bool has_room(uint64_t now_us) const;
  /// Whether a frame may skip the queue. This holds a little longer than
  /// `has_room`, so that small frames pass a transfer that fills the window.
  bool has_spare_room() const {
    return is_below(2 * piece_bytes());
  }
  /// Pieces are smaller on a slow link, where each delays a heartbeat longer.
  size_t piece_bytes() const {
    return std::min(whole_bytes(), max_piece_bytes);
  }
  /// As `piece_bytes`, but tiny while the lowest round trip is being measured.
  size_t next_piece_bytes(uint64_t now_us) const;
  /// A batch of this size passes so quickly that it need not be cut.
  size_t whole_bytes() const;

  /// Whether a batch of this size must carry a mark. Each piece must too.
  bool needs_mark(size_t bytes) const {
    return unmarked_bytes_ + bytes >= piece_bytes();
  }
  uint64_t next_mark() const {
    return first_mark_ + marks_.size();
  }
  void sent(const batch& x);
  /// The batch that was sent last has carried `next_mark`.
  void marked(uint64_t now_us, bool has_piece);
  /// Covers all earlier marks too. Returns true if pieces were in flight, and
  /// the acknowledgement is new.
  bool acknowledged(uint64_t mark, uint64_t now_us);

  void note_round_trip(uint64_t round_trip_us, uint64_t now_us);
  /// The lowest recent round trip; 0 only before the first sample.
  uint64_t distance_us() const {
    return std::min(lowest_us_, earlier_lowest_us_);
  }

private:
  static constexpr uint64_t min_bytes = 2 * min_piece_bytes;

  /// Totals since the session began.
  struct position {
    uint64_t wire = 0;
    uint64_t paced = 0;
  };
  struct sent_mark {
    position end;
    uint64_t sent_us = 0;
    uint64_t bytes_in_flight = 0;
  };

  bool is_below(uint64_t extra_bytes) const;
  void adapt(const sent_mark& x, uint64_t now_us);

  uint64_t max_bytes_;
  uint64_t window_ = min_bytes;
  position sent_;
  position acknowledged_;
  uint64_t unmarked_bytes_ = 0;
  ring_queue<sent_mark, 4 << 10> marks_;
  uint64_t first_mark_ = 1;
  uint64_t last_piece_mark_ = 0;
  /// Until then, one tiny piece is in flight at a time.
  uint64_t probes_until_us_ = 0;
  /// The last acknowledgements that arrived together: when they began, and the
  /// position before them.
  uint64_t bunch_us_ = 0;
  uint64_t before_bunch_ = 0;
  uint64_t sampled_period_ = 0;
  uint64_t lowest_us_ = 0;
  uint64_t earlier_lowest_us_ = 0;
};

} // namespace covey::core
