// What the sessions of the partitions' rows share.

#pragma once

#include "covey/core/runs/empty_ranges.hpp"
#include "covey/storage/runs/run_table.hpp"

#include <mutex>

namespace covey::storage {

/// Orders the writers of the table, and remembers its empty ranges.
/// Thread-safe.
class shared_rows {
public:
  /// A scan that has skipped what is known to be empty at its start.
  struct scan_range {
    std::string from;
    std::string to;
    /// Of the table, before the scan.
    uint64_t commits = 0;
  };

  /// `table` must outlive this object.
  explicit shared_rows(run_table& table) : table_(table) {}

  run_table& table() const {
    return table_;
  }
  /// Hold it to write to the table, which admits one transaction at a time.
  std::mutex& write_mutex() {
    return write_mutex_;
  }

  scan_range begin_scan(std::string_view from, std::string_view to,
                        bool is_descending) const;
  /// The scan has found no row in this range.
  void note_empty(const scan_range& x);
  /// Call it with the packed rows of each commit, once they are visible.
  void note_commit(std::string_view rows);

private:
  run_table& table_;
  std::mutex write_mutex_;
  mutable std::mutex ranges_mutex_;
  core::runs::empty_ranges empty_;
  uint64_t commits_ = 0;
};

} // namespace covey::storage
