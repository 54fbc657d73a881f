// The requests of one node in the last hour, for the console's charts.

#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>

namespace covey::core {

/// Exact sums over requests.
struct request_totals {
  uint64_t requests = 0;
  uint64_t errors = 0;
  uint64_t execution_ns = 0;
  uint64_t waiting_us = 0;
};

/// Periods begin at multiples of `period_ms` since 1970, so that those of all
/// members can be added.
class load_history {
public:
  static constexpr uint64_t period_ms = 10'000;
  static constexpr uint64_t max_periods = 360;

  struct period {
    /// Its start divided by `period_ms`.
    uint64_t number = 0;
    request_totals sums{};
    /// The highest of the values that `add` was given.
    uint64_t p99_us = 0;
  };

  /// Call it about once a second, with the totals since the node's start.
  void add(uint64_t date_ms, const request_totals& totals, uint64_t p99_us) {
    auto number = date_ms / period_ms;
    if (last_) {
      auto& sums = open_.sums;
      sums.requests += totals.requests - last_->requests;
      sums.errors += totals.errors - last_->errors;
      sums.execution_ns += totals.execution_ns - last_->execution_ns;
      sums.waiting_us += totals.waiting_us - last_->waiting_us;
      open_.p99_us = std::max(open_.p99_us, p99_us);
    }
    last_ = totals;
    if (number == open_.number)
      return;
    if (open_.sums.requests > 0)
      closed_.push_back(open_);
    open_ = {number};
    // The size limit applies if the clock was set back.
    while (!closed_.empty()
           && (closed_.front().number + max_periods < number
               || closed_.size() > max_periods))
      closed_.pop_front();
  }
  /// The finished periods that had requests, the oldest first.
  const std::deque<period>& periods() const {
    return closed_;
  }

private:
  std::deque<period> closed_;
  period open_;
  std::optional<request_totals> last_;
};

} // namespace covey::core
