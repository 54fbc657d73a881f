// When to flush, what to merge, and how fast to accept writes meanwhile
// (docs/internals/design/sorted-runs.md).

#pragma once

#include "covey/core/runs/manifest.hpp"

#include <cstdint>
#include <optional>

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
};

/// The merge to work on next, if any. A merge of newer, smaller runs interrupts
/// an unfinished one, so that runs do not pile up behind a long merge.
std::optional<merge_plan> plan_merge(const manifest& x,
                                     const table_condition& condition);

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
