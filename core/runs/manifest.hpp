// The list of a table's sorted runs (docs/internals/format/runs.md).

#pragma once

#include "covey/core/runs/dropped_ranges.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace covey::core::runs {

/// One immutable file of a run.
struct segment_info {
  /// Zero is the B-tree or LSM table of an old store, which only the migration
  /// reads. That table may hold any key, so its first and last keys are empty.
  uint64_t id = 0;
  /// Of all rows, before compression.
  uint64_t bytes = 0;
  /// The part of `bytes` that deletion markers take.
  uint64_t marker_bytes = 0;
  uint64_t file_bytes = 0;
  std::string first_key;
  std::string last_key;

  bool is_unconverted() const {
    return id == 0;
  }
  bool ends_before(std::string_view key) const {
    return !is_unconverted() && last_key < key;
  }
};

/// Segments in key order, without overlaps.
struct run_info {
  std::vector<segment_info> segments;
  /// Rows before this key have been merged into another run and must be
  /// ignored.
  std::string from;
  /// If not zero, this run is the unfinished output of a merge of that many
  /// runs, which directly precede it.
  size_t merge_inputs = 0;

  uint64_t bytes() const;
  /// Index of the first segment that does not end before `key`.
  size_t seek(std::string_view key) const;
};

struct manifest {
  /// Newest first: the first run that has a key decides its value.
  std::vector<run_info> runs;
  /// The oldest commit log table whose rows are not yet in a run.
  uint64_t first_log = 1;
  /// Each hides its rows in the segments whose ids are below its mark.
  dropped_ranges dropped{};

  /// The range that hides this key of the segment, if any.
  const dropped_range* hiding(const segment_info& in,
                              std::string_view key) const;
  /// The first range that hides keys of the segment from `key` on, if any.
  const dropped_range* next_hiding(const segment_info& in,
                                   std::string_view key) const;
  uint64_t bytes() const;
  bool is_converting() const;
};

/// The invariants: segments have unique ids, and ascend within a run without
/// overlaps; an unconverted table is alone in its run; and only the inputs of
/// an unfinished merge have a `from`, which is where its output ends.
bool is_valid(const manifest& x);
/// Ends the process unless `after` may replace `before`. Call it before saving.
void check_change(const manifest& before, const manifest& after);

std::string encode(const manifest& x);
/// Whether this version could have written the bytes. If so, and they cannot be
/// decoded, they are damaged.
bool has_known_format(std::string_view bytes);
/// Nothing if the bytes are of a newer format, malformed, or not `is_valid`.
std::optional<manifest> decode_manifest(std::string_view bytes);

/// A merge of adjacent runs. Runs are counted from the oldest, so a plan stays
/// valid while flushes add newer runs.
struct merge_plan {
  /// Runs that are older than the inputs, not counting the output.
  size_t older = 0;
  size_t inputs = 0;
  /// Whether the manifest already lists the output.
  bool started = false;

  /// Index of the newest input.
  size_t first_input(const manifest& x) const {
    return x.runs.size() - older - inputs - (started ? 1 : 0);
  }
  /// Whether it drops all deletion markers, because there is no older run.
  bool drops_markers() const {
    return older == 0;
  }
};

/// Records one step of a merge: `output` holds all surviving rows before
/// `next_key`, and input segments that end before it are removed. No `next_key`
/// finishes the merge.
void advance_merge(manifest& x, const merge_plan& plan,
                   const std::optional<segment_info>& output,
                   const std::optional<std::string>& next_key);

/// Removes the dropped ranges that no longer hide a part of any segment.
void forget_needless_drops(manifest& x);

/// The indexes of the run and of the segment with this id, which must exist.
std::pair<size_t, size_t> find_segment(const manifest& x, uint64_t id);

/// Replaces a segment with one that has its surviving rows, if there are any.
void replace_segment(manifest& x, uint64_t id,
                     const std::optional<segment_info>& output);

} // namespace covey::core::runs
