// Finds the segments of one table that deletion markers make slow or wasteful.

#pragma once

#include "covey/core/runs/cleaning_policy.hpp"
#include "covey/storage/runs/table_view.hpp"

#include <atomic>
#include <chrono>
#include <deque>
#include <optional>
#include <set>

namespace covey::storage {

/// For the thread that merges the table.
class marker_cleaner {
public:
  using clock = std::chrono::steady_clock;

  /// `flushed_bytes` is the total of the table so far.
  void earn(clock::time_point now, uint64_t flushed_bytes);
  /// Whether to flush the memtable now. If so, that counts against the budget.
  bool takes_flush(const memtable& rows,
                   const core::runs::table_condition& condition);
  /// The segment to rewrite next. It reads each segment with markers once, and
  /// gives up soon after `stopping` turns true.
  std::optional<uint64_t>
  next_segment(WT_SESSION* session, const run_set& set,
               const core::runs::garbage_estimate& garbage,
               const std::atomic<bool>& stopping);

private:
  core::runs::cleaning_budget budget_;
  std::optional<clock::time_point> earned_until_;
  uint64_t flushed_bytes_ = 0;
  std::set<uint64_t> surveyed_;
  std::deque<uint64_t> planned_;
};

} // namespace covey::storage
