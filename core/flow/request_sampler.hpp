// Chooses the requests that `covey top` looks at
// (docs/internals/design/top.md).

#pragma once

#include <algorithm>
#include <cstdint>

namespace covey::core {

/// What one request of a client has taken.
struct request_cost {
  /// A request that no executor has timed counts as this much execution.
  static constexpr uint64_t min_execution_ns = 1'000;

  /// `duration_us` is from the start of the request to its response.
  request_cost(uint64_t duration_us, uint64_t measured_ns, bool failed)
    : execution_ns(
      std::max(std::min(measured_ns, duration_us * 1000), min_execution_ns)),
      waiting_ns(std::max(duration_us * 1000, execution_ns) - execution_ns),
      has_failed(failed) {}

  uint64_t execution_ns;
  uint64_t waiting_ns;
  bool has_failed;
};

/// Samples a bounded number of requests per second, each with a probability in
/// proportion to its size, which grows with its execution time. The sizes are
/// cut into intervals, and each interval has one sample at a random position,
/// so a periodic pattern of requests causes no bias.
class request_sampler {
public:
  /// The interval doubles after this many samples. Each second begins with the
  /// interval that would have given this many in the second before.
  static constexpr uint32_t samples_per_level = 128;
  /// A request that executes this long is always sampled.
  static constexpr uint64_t certain_ns = 10'000'000;

  /// Returns the number of requests that this one stands for, or 0 if it is not
  /// sampled. `now_us` is monotonic.
  double weigh(uint64_t execution_ns, uint64_t now_us) {
    auto size = 1 + execution_ns / ns_per_size;
    if (size < gap_ && execution_ns < certain_ns && now_us < period_end_us_) {
      gap_ -= size;
      return 0;
    }
    return weigh_candidate(size, execution_ns >= certain_ns, now_us);
  }

private:
  static constexpr uint64_t ns_per_size = 8'192;
  static constexpr uint64_t period_us = 1'000'000;

  double weigh_candidate(uint64_t size, bool is_certain, uint64_t now_us);
  void begin_period(uint64_t now_us);
  /// Adds the distance to the sample of the next interval to `gap_`.
  void next_interval();
  void count_sample();

  /// The interval of the next sample, and the length of later intervals.
  uint64_t open_interval_ = 1;
  uint64_t interval_ = 1;
  /// The size up to and including the next sample, and the part of its interval
  /// that follows it.
  uint64_t gap_ = 1;
  uint64_t rest_ = 0;
  uint32_t level_samples_ = 0;
  /// The sum of the intervals at which this period's samples were taken.
  uint64_t period_size_ = 0;
  uint64_t period_end_us_ = 0;
  uint64_t random_ = 0;
};

} // namespace covey::core
