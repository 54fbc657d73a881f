// Removes the rows that were deleted or replaced from all files of a store
// (docs/internals/design/erasure.md).

#pragma once

#include "covey/storage/erasure_control.hpp"
#include "covey/storage/upkeep/upkeep_context.hpp"

#include <atomic>
#include <chrono>

namespace covey::storage {

/// One erasure, for one thread. A restart abandons it.
class eraser {
public:
  /// `context` outlives the eraser.
  explicit eraser(const upkeep_context& context);

  /// Does what can be done now, and updates the bytes and the obstacle of
  /// `out`. Returns true once the erasure has ended.
  bool step(WT_SESSION* session, const std::atomic<bool>& stopping,
            erasure_progress& out);

private:
  enum class phase : uint8_t { merging, wiping, awaiting_log_removal };

  std::string describe_wait() const;
  /// Fills WiredTiger's current log file, so that a checkpoint can remove it.
  int end_log_file(WT_SESSION* session);

  const upkeep_context& context_;
  phase phase_ = phase::merging;
  uint64_t total_bytes_ = 0;
  uint64_t merged_before_ = 0;
  /// The number of the last log file that may have deleted rows.
  uint64_t last_old_log_ = 0;
  std::chrono::steady_clock::time_point next_attempt_{};
};

} // namespace covey::storage
