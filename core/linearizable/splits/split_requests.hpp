// The operations that copy a range from the source of a split or merge to its
// target (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/cluster/ring/partition_layout.hpp"
#include "covey/core/linearizable/rows/row_format.hpp"

namespace covey::core {

/// Where the copy of a split continues.
struct copy_position {
  /// Of the source's leader that exports; 0 before the first chunk.
  uint64_t term = 0;
  uint64_t sequence = 0;
};

/// For the source. The result is a `split_chunk`.
struct export_request {
  uint64_t split = 0;
  copy_position next{};
  /// Returns no rows, and `broken` if the source has frozen the range.
  bool is_check = false;
};

struct split_chunk {
  /// DO NOT REORDER: the numbers travel.
  enum class kind : uint8_t {
    /// The target must be asked again where to continue.
    not_ready = 0,
    rows = 1,
    /// The source has no further rows, but cannot freeze the range yet.
    waiting = 2,
    /// The source has frozen the range.
    last = 3,
    /// The copy cannot be completed, and must start again with a new target.
    broken = 4,
  };

  kind what = kind::not_ready;
  copy_position position{};
  partition_bounds slots{};
  /// What the target's totals are after this chunk.
  partition_totals totals{};
  /// Of the rows that were read for the first time.
  uint64_t scanned_bytes = 0;
  std::string effects{};
  /// Of a merge: where the source's change feed has ended.
  write_version last_in_feed{};
};

/// For the target. The result is an `import_status`.
struct import_request {
  uint64_t split = 0;
  /// It is ignored unless it has rows and is the next one.
  split_chunk chunk{};
};

struct import_status {
  copy_position next{};
  bool is_complete = false;
};

} // namespace covey::core
