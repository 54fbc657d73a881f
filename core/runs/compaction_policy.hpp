// When to flush, what to merge, and how fast to accept writes meanwhile
// (docs/internals/design/sorted-runs.md).

#pragma once

#include "covey/core/runs/manifest.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace covey::core::runs {

/// Writes slow down from this many runs on, and stop at twice as many.
inline constexpr size_t slowdown_runs = 20;

/// Estimated bytes of overwritten and deleted rows, and of deletion markers.
struct garbage_estimate {
  /// What a merge of all runs would free.
  uint64_t in_runs = 0;
  /// What it would free in addition after a flush of the memtable.
  uint64_t after_flush = 0;
};

struct table_condition {
  garbage_estimate garbage;
  uint64_t memtable_bytes = 0;
  /// No recent writes.
  bool idle = false;
  bool disk_full = false;
  /// An erasure needs a merge of all runs.
  bool merges_all = false;
  /// Only so many of the newest runs can be merged, because the next one has
  /// damage that is not repaired.
  size_t readable_runs = SIZE_MAX;
};

/// The merge to work on next, if any. A merge of newer, smaller runs interrupts
/// an unfinished one, so that runs do not pile up behind a long merge.
std::optional<merge_plan> plan_merge(const manifest& x,
                                     const table_condition& condition);

struct segment_garbage {
  uint64_t id = 0;
  uint64_t bytes = 0;
  /// The estimated part of `bytes` that newer rows have replaced.
  uint64_t dead_bytes = 0;

  /// Disk space for a copy of the rest, with a margin for the estimate.
  uint64_t rewrite_space() const {
    return bytes - dead_bytes + bytes / 16;
  }
};

/// The segment that a full disk should rewrite without its dead rows: the one
/// with the largest share of them whose copy fits into `usable_bytes`.
std::optional<segment_garbage>
plan_rewrite(const std::vector<segment_garbage>& segments,
             uint64_t usable_bytes);

/// Whether flushing a memtable that is not full would free enough space.
bool flush_frees_space(const manifest& x, const table_condition& condition);

/// The size at which a merge ends a segment: at least `minimum`, and large
/// enough to keep a table at a few hundred files.
uint64_t segment_limit(const manifest& x, uint64_t minimum);

/// Disk space that a merge of all runs needs until it releases its inputs.
uint64_t merge_space(const manifest& x, uint64_t minimum_segment);

/// Bytes per second that a table accepts: nothing means no limit, and zero
/// means stop. `memtable_fill` is 1 for a full memtable, and counts only while
/// the previous memtable is still being flushed.
std::optional<uint64_t> write_rate(size_t runs, double memtable_fill,
                                   bool flushing);

} // namespace covey::core::runs
