#include "covey/core/runs/compaction_policy.hpp"

#include <algorithm>

namespace covey::core::runs {

namespace {

constexpr size_t min_merge_inputs = 4;
/// With more runs, some are merged even if their sizes differ widely.
constexpr size_t max_unmerged_runs = 12;
/// Smaller runs count as this size, and less garbage is ignored.
constexpr uint64_t small_bytes = 1 << 20;

bool is_wasteful(uint64_t garbage, uint64_t bytes,
                 const table_condition& condition) {
  uint64_t share = condition.idle || condition.disk_full ? 10 : 3;
  return garbage >= small_bytes && garbage * share >= bytes;
}

/// The newest unfinished merge.
std::optional<merge_plan> unfinished_merge(const manifest& x) {
  for (size_t i = 0; i < x.runs.size(); ++i)
    if (x.runs[i].merge_inputs != 0)
      return merge_plan{x.runs.size() - i - 1, x.runs[i].merge_inputs, true};
  return std::nullopt;
}

/// Among the newest `count` runs: neighbours of which each is at most a quarter
/// larger than the newer ones together. A row is therefore rewritten at most
/// about once each time the table doubles.
std::optional<merge_plan> merge_by_size(const manifest& x, size_t count) {
  std::vector<uint64_t> sizes(count);
  for (size_t i = 0; i < count; ++i)
    sizes[i] = std::max(x.runs[i].bytes(), small_bytes);
  for (size_t first = 0; first < count; ++first) {
    auto end = first + 1;
    for (auto sum = sizes[first]; end < count && sizes[end] <= sum + sum / 4;)
      sum += sizes[end++];
    if (end - first >= min_merge_inputs)
      return merge_plan{x.runs.size() - end, end - first, false};
  }
  if (count > max_unmerged_runs)
    return merge_plan{x.runs.size() - min_merge_inputs, min_merge_inputs,
                      false};
  return std::nullopt;
}

} // namespace

std::optional<merge_plan> plan_merge(const manifest& x,
                                     const table_condition& condition) {
  auto unfinished = unfinished_merge(x);
  auto free_runs
    = std::min(unfinished ? unfinished->first_input(x) : x.runs.size(),
               condition.readable_runs);
  if (!x.runs.empty() && free_runs == x.runs.size()
      && (condition.merges_all
          || is_wasteful(condition.garbage.in_runs, x.bytes(), condition)))
    return merge_plan{0, x.runs.size(), false};
  if (unfinished
      && unfinished->first_input(x) + unfinished->inputs
           > condition.readable_runs)
    unfinished.reset();
  // A merge by size frees no space, so a full disk postpones it.
  if (condition.disk_full && x.runs.size() < slowdown_runs)
    return unfinished;
  auto by_size = merge_by_size(x, free_runs);
  return by_size ? by_size : unfinished;
}

std::optional<segment_garbage>
plan_rewrite(const std::vector<segment_garbage>& segments,
             uint64_t usable_bytes) {
  constexpr uint64_t min_dead_bytes = 16 << 10;
  auto share = [](const segment_garbage& x) {
    return static_cast<double>(x.dead_bytes) / static_cast<double>(x.bytes);
  };
  std::optional<segment_garbage> best;
  for (const auto& x : segments)
    if (x.dead_bytes >= min_dead_bytes && x.rewrite_space() <= usable_bytes
        && (!best || share(x) > share(*best)))
      best = x;
  return best;
}

bool flush_frees_space(const manifest& x, const table_condition& condition) {
  const auto& garbage = condition.garbage;
  return garbage.after_flush >= small_bytes
         && is_wasteful(garbage.in_runs + garbage.after_flush,
                        x.bytes() + condition.memtable_bytes, condition);
}

uint64_t segment_limit(const manifest& x, uint64_t minimum) {
  // Writing a segment takes eight bytes of memory per row.
  constexpr uint64_t largest = 512 << 20;
  return std::max(minimum, std::min(x.bytes() / 128, largest));
}

uint64_t merge_space(const manifest& x, uint64_t minimum_segment) {
  // Each input keeps one partly merged segment, beside the one being written.
  auto result = segment_limit(x, minimum_segment);
  for (const auto& run : x.runs) {
    uint64_t largest = 0;
    for (const auto& segment : run.segments)
      largest = std::max(largest, segment.file_bytes);
    result += largest;
  }
  return std::min(result, x.bytes());
}

std::optional<uint64_t> write_rate(size_t runs, double memtable_fill,
                                   bool flushing) {
  constexpr double fastest = 64 << 20;
  constexpr double slowest = 256 << 10;
  auto pressure = static_cast<double>(runs) / slowdown_runs - 1;
  if (flushing)
    pressure = std::max(pressure, 2 * memtable_fill - 1);
  if (pressure <= 0)
    return std::nullopt;
  if (pressure >= 1)
    return 0;
  auto slack = 1 - pressure;
  return static_cast<uint64_t>(std::max(fastest * slack * slack, slowest));
}

} // namespace covey::core::runs
