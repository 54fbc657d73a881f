// How fast something grows, by the last hours.

#pragma once

#include <cstdint>
#include <deque>

namespace covey::core {

class growth {
public:
  /// Times are of a monotonic clock.
  void note(uint64_t now_s, uint64_t amount) {
    if (!points_.empty() && now_s < points_.back().at_s + pause_s)
      return;
    points_.push_back({now_s, amount});
    if (points_.size() > most_points)
      points_.pop_front();
  }

  void forget() {
    points_.clear();
  }

  /// Nothing as long as it has not been looked at for long, or shrinks.
  double per_s() const {
    if (points_.size() < least_points
        || points_.back().amount <= points_.front().amount)
      return 0;
    return static_cast<double>(points_.back().amount - points_.front().amount)
           / static_cast<double>(points_.back().at_s - points_.front().at_s);
  }

private:
  static constexpr uint64_t pause_s = 300;
  /// Half an hour, and six.
  static constexpr size_t least_points = 7;
  static constexpr size_t most_points = 73;

  struct point {
    uint64_t at_s;
    uint64_t amount;
  };
  std::deque<point> points_;
};

} // namespace covey::core
