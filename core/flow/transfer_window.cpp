#include "covey/core/flow/transfer_window.hpp"

#include <utility>

namespace covey::core {

namespace {

/// The window grows to at most this multiple of the bytes in flight. A traffic
/// shaper lets a short burst pass far above its rate.
constexpr uint64_t max_window_growth = 4;
constexpr size_t max_uncut_bytes = 512 << 10;
constexpr size_t probe_piece_bytes = 1 << 10;
/// Acknowledgements within this time have arrived together.
constexpr uint64_t max_bunch_us = 2'000;

uint64_t window_period(uint64_t time_us) {
  return time_us / transfer_window::period_us;
}

} // namespace

bool transfer_window::is_below(uint64_t extra_bytes) const {
  // Other traffic can fill the window, but must not stop the paced traffic.
  auto paced = sent_.paced - acknowledged_.paced;
  return marks_.empty() || paced < min_bytes
         || (sent_.wire - acknowledged_.wire < window_ + extra_bytes
             && paced < max_bytes_ + extra_bytes);
}

bool transfer_window::has_room(uint64_t now_us) const {
  // The queue empties when a period begins, and stays empty for a moment.
  // Otherwise a long transfer would take its own queue for distance, and add
  // another one. The clock aligns all connections that share a bottleneck.
  if (marks_.empty())
    return true;
  return now_us >= probes_until_us_
         && window_period(marks_[0].sent_us) == window_period(now_us)
         && is_below(0);
}

size_t transfer_window::next_piece_bytes(uint64_t now_us) const {
  return now_us < probes_until_us_ ? probe_piece_bytes : piece_bytes();
}

size_t transfer_window::whole_bytes() const {
  return std::clamp<size_t>(window_ / 4, min_piece_bytes, max_uncut_bytes);
}

void transfer_window::sent(const batch& x) {
  sent_.wire += x.wire_bytes;
  sent_.paced += x.paced_bytes;
  unmarked_bytes_ += x.bytes;
}

void transfer_window::marked(uint64_t now_us, bool has_piece) {
  if (has_piece)
    last_piece_mark_ = next_mark();
  marks_.push_back(sent_mark{sent_, now_us, sent_.wire - acknowledged_.wire});
  unmarked_bytes_ = 0;
}

bool transfer_window::acknowledged(uint64_t mark, uint64_t now_us) {
  if (mark < first_mark_ || mark >= next_mark())
    return false;
  auto had_pieces = first_mark_ <= last_piece_mark_;
  sent_mark newest;
  for (; first_mark_ <= mark; ++first_mark_)
    newest = marks_.pop_front();
  adapt(newest, now_us);
  auto before = std::exchange(acknowledged_, newest.end);
  if (now_us > bunch_us_ + max_bunch_us) {
    bunch_us_ = now_us;
    before_bunch_ = before.wire;
  } else {
    // A slow link spaces the acknowledgements out. These were delayed by a busy
    // event loop, which a smaller window would not make faster.
    window_ = std::max(window_, 2 * (acknowledged_.wire - before_bunch_));
  }
  return had_pieces;
}

void transfer_window::adapt(const sent_mark& x, uint64_t now_us) {
  auto round_trip_us = std::max(now_us, x.sent_us + 1) - x.sent_us;
  note_round_trip(round_trip_us, now_us);
  auto allowed_us = distance_us() + target_queue_us;
  // The other connections need as long as this round trip to empty the queue.
  if (window_period(x.sent_us) != window_period(now_us))
    probes_until_us_ = window_period(now_us) * period_us
                       + std::min(round_trip_us, 2 * allowed_us) * 5 / 4;
  auto fitting = std::min(x.bytes_in_flight * allowed_us / round_trip_us,
                          x.bytes_in_flight * max_window_growth);
  // With few bytes in flight, neither a low rate nor a delay is the window's
  // fault.
  if (round_trip_us <= allowed_us)
    window_ = std::max(window_, fitting);
  else if (x.bytes_in_flight >= 2 * piece_bytes())
    window_ = std::max(min_bytes, fitting);
}

void transfer_window::note_round_trip(uint64_t round_trip_us, uint64_t now_us) {
  round_trip_us = std::max<uint64_t>(round_trip_us, 1);
  auto period = window_period(now_us);
  auto is_new_period = std::exchange(sampled_period_, period) != period;
  if (lowest_us_ == 0)
    earlier_lowest_us_ = lowest_us_ = round_trip_us;
  else if (is_new_period)
    earlier_lowest_us_ = std::exchange(lowest_us_, round_trip_us);
  else
    lowest_us_ = std::min(lowest_us_, round_trip_us);
}

} // namespace covey::core
