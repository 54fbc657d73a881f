// Limits the CPU time of a leader's operations, and finds the large ones.

#pragma once

#include "covey/core/base/live_value.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

namespace covey::core {

struct work_limits {
  /// CPU time of the calling thread. Must be set.
  std::function<uint64_t()> cpu_us;
  /// An operation that needs more CPU time is *long*.
  uint64_t slice_us = 20'000;
  live_value<uint64_t> operation_us = 5'000'000;
  /// An operation that holds more data is *large*, and also counts as long.
  size_t small_bytes = 8 << 20;
  /// The clock is read once in this many units. A row or 4 KB is one unit.
  size_t units_per_check = 256;
};

/// One thread at a time runs operations. Any thread may call the functions of
/// the last group.
class work_meter {
public:
  /// Anything but `proceed` means that the operation must be discarded.
  enum class verdict : uint8_t { proceed, postpone, too_long, killed };

  /// `limits` outlives the meter.
  explicit work_meter(const work_limits& limits) : limits_(limits) {}

  /// Starts a series of operations. Unless `allows_long`, a long one is
  /// postponed, and likewise a large one.
  void begin_series(bool allows_long, bool allows_large = false);
  void begin_operation();
  /// From now on, `kill_script` can end the operation once it is long.
  void begin_script();
  /// The result of the operation will be discarded, so it is `too_long` after
  /// one further slice.
  void end_soon();
  /// Calls `check` when enough work has added up.
  verdict count(size_t bytes) {
    units_ += 1 + bytes / unit_bytes;
    return units_ < limits_.units_per_check ? verdict_ : check();
  }
  /// Measures from the first check, so a small operation reads no clock.
  verdict check();
  /// The running operation now holds this much data of one kind.
  verdict hold(size_t bytes) {
    return bytes <= small_bytes_ ? verdict::proceed : note_large_operation();
  }
  verdict end_operation();
  /// The work of the last operation, up to `work_limits::units_per_check`.
  size_t units() const {
    return has_started_ ? limits_.units_per_check : units_;
  }
  /// The error text for `too_long` or `killed`.
  std::string explain(verdict x) const;

  bool has_postponed_large_operation() const {
    return has_postponed_large_;
  }

  /// Whether the series has run or postponed a long operation.
  bool has_met_long_operation() const {
    return has_met_long_;
  }
  /// Returns true if the running operation will be discarded because of it.
  bool kill_script();
  /// Kills all operations from now on, at their next check.
  void cancel() {
    is_cancelled_ = true;
  }

private:
  static constexpr size_t unit_bytes = 4 << 10;
  enum class script_state : uint8_t { none, killable, killed };

  verdict note_large_operation();

  const work_limits& limits_;
  /// Unlimited between operations, when nothing can be postponed.
  size_t small_bytes_ = SIZE_MAX;
  bool allows_long_ = false;
  bool allows_large_ = false;
  bool has_postponed_large_ = false;
  bool has_script_ = false;
  bool has_started_ = false;
  verdict verdict_ = verdict::proceed;
  size_t units_ = 0;
  uint64_t start_us_ = 0;
  uint64_t end_us_ = UINT64_MAX;
  std::atomic<script_state> script_{script_state::none};
  std::atomic<bool> has_met_long_{false};
  std::atomic<bool> is_cancelled_{false};
};

} // namespace covey::core
