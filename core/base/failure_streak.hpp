// Tells a disk that keeps failing from one that had a transient error
// (docs/internals/design/storage.md).

#pragma once

#include <cstdint>

namespace covey::core {

/// Times are milliseconds of a monotonic clock that outlasts the process.
struct failure_streak {
  /// Errors that follow each other more closely count as one.
  static constexpr uint64_t spacing_ms = 5'000;
  /// The disk is reported as failing for so long after an error.
  static constexpr uint64_t failing_ms = 15'000;
  /// After a longer pause a new streak begins. It allows for a restart and a
  /// checkpoint between two errors that end the process.
  static constexpr uint64_t max_pause_ms = 600'000;
  static constexpr uint32_t persistent_errors = 3;

  /// Returns whether the error counts.
  bool add(uint64_t now_ms) {
    if (is_within(spacing_ms, now_ms))
      return false;
    errors = is_within(max_pause_ms, now_ms) ? errors + 1 : 1;
    last_ms = now_ms;
    return true;
  }

  /// For a process that serves, so that higher counts tell of processes that do
  /// not. Once the errors have ceased, it takes another one to make the failure
  /// persistent again. Returns whether the count changed.
  bool relent(uint64_t now_ms) {
    auto limit = persistent_errors - (is_failing(now_ms) ? 0 : 1);
    if (errors <= limit)
      return false;
    errors = limit;
    return true;
  }

  bool is_failing(uint64_t now_ms) const {
    return is_within(failing_ms, now_ms);
  }
  bool is_persistent(uint64_t now_ms) const {
    return errors >= persistent_errors && is_within(max_pause_ms, now_ms);
  }
  /// How long it takes until another error would count.
  uint64_t wait_ms(uint64_t now_ms) const {
    return is_within(spacing_ms, now_ms) ? last_ms + spacing_ms - now_ms : 0;
  }
  /// A time in the future is from before the machine was restarted.
  bool is_within(uint64_t period_ms, uint64_t now_ms) const {
    return errors != 0 && last_ms <= now_ms && now_ms - last_ms < period_ms;
  }

  uint32_t errors = 0;
  /// Of the last error that counted.
  uint64_t last_ms = 0;
};

/// Delays a rebuild while the node hands over writes that only it may have.
class handover_wait {
public:
  /// The failing file may be the one that holds those writes.
  static constexpr uint64_t max_stall_ms = 60'000;

  bool is_over(uint64_t pending, uint64_t now_ms) {
    if (pending < least_) {
      least_ = pending;
      progress_ms_ = now_ms;
    }
    return pending == 0 || now_ms >= progress_ms_ + max_stall_ms;
  }

private:
  uint64_t least_ = UINT64_MAX;
  uint64_t progress_ms_ = 0;
};

} // namespace covey::core
