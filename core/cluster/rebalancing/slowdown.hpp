// Whether requests take longer since slots are copied.

#pragma once

#include "covey/core/flow/usual_latency.hpp"

#include <cstdint>

namespace covey::core {

/// Fed with how long each request took, and how much was copied from or to the
/// node meanwhile. While nothing is, it learns what is usual: the 99th
/// percentile, since a single slow request does not move it. Then each period
/// is compared with that. All of the caller's time.
class slowdown {
public:
  /// A period lasts so long, and longer until it has enough requests.
  static constexpr uint64_t period_us = 1'000'000;
  /// With too few requests it says nothing.
  static constexpr uint64_t max_period_us = 20'000'000;

  /// `least_per_s` bytes are copied whatever requests feel.
  explicit slowdown(uint64_t least_per_s = 0) : least_per_s_(least_per_s) {}

  void answered(uint64_t took_us) {
    times_.add(took_us);
  }
  /// `copied`: bytes so far. True once for each period in which requests took
  /// much longer than usual.
  bool tick(uint64_t now_us, uint64_t copied);
  /// 99 of 100 requests are quicker; 0 while nothing is known. In the last
  /// period, and usually.
  uint64_t p99_us() const {
    return p99_us_;
  }
  uint64_t usual_us() const {
    return usual_us_;
  }

private:
  void begin(uint64_t now_us, uint64_t copied);
  void learn(uint64_t copied_per_s);

  uint64_t least_per_s_;
  usual_latency times_;
  uint64_t since_us_ = 0;
  uint64_t copied_ = 0;
  uint64_t p99_us_ = 0;
  uint64_t usual_us_ = 0;
};

} // namespace covey::core
