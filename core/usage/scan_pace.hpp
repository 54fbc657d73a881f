// When a node reads its data to count it (docs/internals/design/usage.md).

#pragma once

#include <cstddef>
#include <cstdint>

namespace covey::core {

// Scans are paced in units of work. One unit is about the cost of reading one
// small row.
inline constexpr uint64_t work_of_seek = 32;
inline constexpr uint64_t bytes_per_work = 128;
inline constexpr uint64_t work_per_scan_step = 8192;

inline uint64_t work_of_row(size_t value_bytes) {
  return 1 + value_bytes / bytes_per_work;
}

struct scan_step {
  uint64_t work = work_of_seek;
  bool ends_pass = false;
  bool has_failed = false;
};

/// Data without a count is read at the full pace. Other data is only recounted:
/// it is read at a 32nd of that pace, with hours between two passes. Times are
/// monotonic.
class scan_pace {
public:
  /// 0: nothing is ever due.
  explicit scan_pace(uint64_t work_per_s) : work_per_s_(work_per_s) {}

  bool is_enabled() const {
    return work_per_s_ != 0;
  }
  /// Whether the next step may begin. `is_urgent`: some data has no count.
  bool is_due(uint64_t now_us, bool is_urgent);
  /// Takes the result of the step that was due.
  void finish(const scan_step& x, uint64_t now_us);

private:
  uint64_t work_per_s_;
  bool is_urgent_ = false;
  /// The time up to which the steps so far have used the pace.
  uint64_t paid_until_us_ = 0;
  /// Of the next recount. 0 until the first call.
  uint64_t rests_until_us_ = 0;
};

} // namespace covey::core
