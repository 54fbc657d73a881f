// Which keys of a partition were written too recently to be evicted.

#pragma once

#include <cstdint>

namespace covey::core {

/// Divides the version counter into windows. A key is fresh while its version
/// is in the current window or in the one before.
class recent_writes {
public:
  bool is_fresh(uint64_t counter) const {
    return counter > mark_;
  }
  /// The newest version counter that is not fresh.
  uint64_t mark() const {
    return mark_;
  }

  /// Counts a stored row toward the operation that the next `end_operation`
  /// names.
  void add(uint64_t bytes) {
    operation_bytes_ += bytes;
  }
  /// The rows that were added so far have at most this version counter.
  void end_operation(uint64_t counter);
  /// Ends the window before it is full, because time has passed.
  void end_window();
  /// No version up to `counter` is fresh any more.
  void forget(uint64_t counter);

  /// A window ends when this much has been written in it.
  uint64_t window_bytes = UINT64_MAX;

private:
  uint64_t mark_ = 0;
  /// The counters before the current window, and of the last operation.
  uint64_t window_start_ = 0;
  uint64_t last_counter_ = 0;
  uint64_t written_bytes_ = 0;
  uint64_t operation_bytes_ = 0;
};

} // namespace covey::core
