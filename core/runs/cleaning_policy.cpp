#include "covey/core/runs/cleaning_policy.hpp"

#include <algorithm>

namespace covey::core::runs {

namespace {

/// Every scan steps over a marker and its row, however small they are.
constexpr uint64_t marker_weight_bytes = 512;
constexpr uint64_t min_cleaning_gain = 1 << 20;

struct cleaning_balance {
  void add(const segment_garbage& x, uint64_t markers) {
    freed += x.dead_bytes;
    written += x.bytes - x.dead_bytes;
    gain += x.dead_bytes + markers * marker_weight_bytes;
  }
  bool pays() const {
    return 2 * gain >= written;
  }

  uint64_t freed = 0;
  uint64_t written = 0;
  uint64_t gain = 0;
};

} // namespace

bool needs_survey(const segment_info& x, const garbage_estimate& garbage) {
  constexpr uint64_t many_marker_bytes = 32 << 10;
  return x.marker_bytes >= many_marker_bytes
         || (x.marker_bytes != 0 && garbage.in_runs >= min_cleaning_gain);
}

cleaning_plan plan_cleaning(const marker_survey& x) {
  cleaning_balance all;
  all.add(x.source, x.needless_markers);
  auto chosen = all;
  for (const auto& older : x.older)
    all.add(older.segment, older.markers);
  // A removed range then leaves no rows in the segments at its ends either.
  auto takes_all = all.pays();
  cleaning_plan result;
  for (const auto& older : x.older) {
    cleaning_balance alone;
    alone.add(older.segment, older.markers);
    if (!takes_all && !alone.pays())
      continue;
    chosen.add(older.segment, older.markers);
    result.segments.push_back(older.segment.id);
  }
  if (!chosen.pays() || chosen.gain < min_cleaning_gain
      || (result.segments.empty() && x.needless_markers == 0))
    return {};
  // Last, because its markers are needed until the older rows are gone.
  result.segments.push_back(x.source.id);
  result.cost_bytes = chosen.written - std::min(chosen.written, chosen.freed);
  return result;
}

bool is_dense_with_markers(uint64_t markers, const table_condition& condition) {
  auto gain = condition.garbage.after_flush + markers * marker_weight_bytes;
  return markers != 0 && gain >= min_cleaning_gain
         && 2 * gain >= condition.memtable_bytes;
}

void cleaning_budget::earn(uint64_t elapsed_ms, uint64_t flushed_bytes) {
  constexpr uint64_t bytes_per_ms = 256;
  auto earned = elapsed_ms * bytes_per_ms + flushed_bytes / 4;
  balance_ = std::min(balance_ + static_cast<int64_t>(earned), max_balance);
}

} // namespace covey::core::runs
