// Divides the execution time of a batch among its calls.

#pragma once

#include "covey/core/base/execution_times.hpp"

#include <utility>

namespace covey::core {

/// Uses the clock readings that limit the time of a batch, and needs no others.
/// A call with much work is always followed by a reading, and gets all the time
/// since the previous one. The other calls share the rest evenly.
class call_timer {
public:
  void begin_batch() {
    *this = {};
  }
  /// Precedes each item of the batch.
  void begin_item() {
    ++items_;
    call_ = 0;
  }
  /// Precedes each call of a pipeline. Any other item is one call.
  void begin_call(size_t index) {
    call_ = static_cast<uint32_t>(index);
    ++untimed_calls_;
  }
  /// The clock has advanced by `us` since its last reading. `is_long`: the last
  /// call has done much work.
  void add(uint64_t us, bool is_long) {
    auto calls = std::exchange(untimed_calls_, 0);
    if (items_ > 0 && calls > 0 && (is_long || (calls == 1 && us >= long_us))) {
      times_.long_calls.push_back(
        {items_ - 1, call_,
         static_cast<uint32_t>(std::min<uint64_t>(us, UINT32_MAX))});
    } else {
      short_us_ += us;
      short_calls_ += calls;
    }
  }
  /// Ends the batch. `usual_ns` is never 0.
  execution_times take() {
    times_.set_usual(short_calls_ == 0 ? 1
                                       : short_us_ * 1000 / short_calls_ + 1);
    auto result = std::move(times_);
    begin_batch();
    return result;
  }

private:
  /// A call with little work takes this long if it waits for the disk.
  static constexpr uint64_t long_us = 1'000;

  execution_times times_;
  uint32_t items_ = 0;
  uint32_t call_ = 0;
  uint64_t untimed_calls_ = 0;
  uint64_t short_us_ = 0;
  uint64_t short_calls_ = 0;
};

} // namespace covey::core
