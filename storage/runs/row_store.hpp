// The rows of the partitions: a B-tree at first, and sorted runs as soon as the
// cluster allows them (docs/internals/design/sorted-runs.md).

#pragma once

#include "covey/storage/partitions/upkeep_step.hpp"
#include "covey/storage/runs/run_store.hpp"
#include "covey/storage/runs/shared_rows.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <optional>

namespace covey::storage {

/// Begins the conversion. A merge thread then moves the rows in steps, and
/// after each this class frees their space in the B-tree.
class row_store {
public:
  /// The arguments must outlive the store. `wake` asks for a call of `step`,
  /// from any thread and also after the store's end.
  row_store(const wiredtiger_options& options,
            wiredtiger_connection& connection, run_store& runs,
            std::function<void()> wake);

  /// Must follow `run_store::recover`.
  failure recover();
  std::unique_ptr<session> open_session();
  void allow_conversion(bool is_allowed) {
    if (!is_allowed_.exchange(is_allowed) && is_allowed)
      wake_();
  }
  /// For one thread, once the B-tree exists. Returns whether there is more to
  /// do at once.
  bool step();

  /// Disk space that the conversion may take before the B-tree shrinks again.
  uint64_t working_space() const {
    return working_space_;
  }
  uint64_t unconverted_bytes() const {
    return unconverted_bytes_;
  }
  /// The conversion is due or has begun, and cannot go on.
  bool is_blocked() const {
    return unconverted_bytes_ != 0
           && (connection_.disk_full || rows_.acquire().table == nullptr);
  }

private:
  struct tree_size {
    uint64_t file = 0;
    uint64_t free = 0;
  };

  /// The work after one step of the conversion, or one step of a sweep.
  struct cleanup {
    /// These may still use the B-tree's copies of the converted rows.
    std::weak_ptr<const void> leases;
    upkeep_step removal;
    bool is_last = false;
    bool is_sweep = false;
  };

  tree_size measure_tree();
  void begin_if_due();
  failure switch_to_runs();
  cleanup plan_cleanup();
  /// A full disk stops the conversion. So that deleting keys still frees space,
  /// a sweep then removes the rows that newer ones hide from the B-tree.
  std::optional<cleanup> plan_sweep();
  /// Returns whether the file has become smaller.
  bool shrink_tree();

  const wiredtiger_options& options_;
  wiredtiger_connection& connection_;
  run_store& runs_;
  std::function<void()> wake_;
  std::unique_ptr<wiredtiger_session> trees_;
  shared_rows rows_;
  std::atomic<bool> is_allowed_{false};
  /// Why the conversion cannot begin is logged once.
  bool has_warned_ = false;
  std::optional<cleanup> cleanup_;
  /// Empty between two sweeps.
  std::string sweep_cursor_;
  /// Of the table, when the last sweep began.
  uint64_t swept_commits_ = UINT64_MAX;
  std::atomic<uint64_t> working_space_{0};
  std::atomic<uint64_t> unconverted_bytes_{0};
};

} // namespace covey::storage
