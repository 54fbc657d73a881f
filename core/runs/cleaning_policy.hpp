// Which segments to rewrite because of deletion markers
// (docs/internals/design/sorted-runs.md#cleaning).

#pragma once

#include "covey/core/runs/compaction_policy.hpp"

#include <cstdint>
#include <vector>

namespace covey::core::runs {

/// What the deletion markers of one segment hide in an older one.
struct hidden_rows {
  segment_garbage segment;
  uint64_t markers = 0;
};

struct marker_survey {
  /// The segment with the markers, which are its dead bytes.
  segment_garbage source;
  /// Of those markers that hide nothing.
  uint64_t needless_markers = 0;
  std::vector<hidden_rows> older;
};

struct cleaning_plan {
  /// To be rewritten in this order. Empty if that is not worthwhile.
  std::vector<uint64_t> segments;
  /// What the rewrites write beyond what they free.
  uint64_t cost_bytes = 0;
};

/// Whether the markers of this segment are worth reading.
bool needs_survey(const segment_info& x, const garbage_estimate& garbage);
cleaning_plan plan_cleaning(const marker_survey& x);
/// Whether a memtable with so many markers should be flushed for a cleaning.
bool is_dense_with_markers(uint64_t markers, const table_condition& condition);

/// Limits the writes of cleanings to a quarter of those of flushes, plus a
/// small steady rate.
class cleaning_budget {
public:
  /// The files of an early flush count as this much.
  static constexpr uint64_t flush_bytes = 4 << 20;

  void earn(uint64_t elapsed_ms, uint64_t flushed_bytes);
  /// One cleaning may overdraw the budget.
  bool is_available() const {
    return balance_ >= 0;
  }
  void spend(uint64_t bytes) {
    balance_ -= static_cast<int64_t>(bytes);
  }

private:
  static constexpr int64_t max_balance = 128 << 20;

  int64_t balance_ = max_balance;
};

} // namespace covey::core::runs
