// What the sessions of the partitions' rows share.

#pragma once

#include "covey/core/runs/empty_ranges.hpp"
#include "covey/storage/runs/run_table.hpp"

#include <memory>
#include <mutex>

namespace covey::storage {

/// Says where the rows are, and who may still look for them in the B-tree.
/// Thread-safe.
class shared_rows {
public:
  /// Keep it for one read or transaction.
  struct lease {
    /// Null while the B-tree takes the writes.
    run_table* table = nullptr;
    std::shared_ptr<const void> token;
  };

  /// A scan that has skipped what is known to be empty at its start.
  struct scan_range {
    std::string from;
    std::string to;
    /// Of the table, before the scan.
    uint64_t commits = 0;
  };

  lease acquire() const;
  /// Later leases name `table`, which outlives them.
  void switch_to(run_table& table);
  /// The result expires when all leases that exist now are gone.
  std::weak_ptr<const void> watch_leases();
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
  mutable std::mutex mutex_;
  lease current_{nullptr, std::make_shared<char>()};
  std::mutex write_mutex_;
  mutable std::mutex ranges_mutex_;
  core::runs::empty_ranges empty_;
  uint64_t commits_ = 0;
};

} // namespace covey::storage
