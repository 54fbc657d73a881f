// Takes one table through a flush and a merge of all runs.

#pragma once

#include "covey/storage/runs/run_table.hpp"

#include <atomic>

namespace covey::storage {

/// Afterwards no listed file has a row that was removed or replaced before the
/// request. `request` and `is_running` are for any thread, and the other
/// functions for the one that merges the table.
class table_erasure {
public:
  /// It must not be running.
  void request() {
    phase_ = phase::requested;
  }
  bool is_running() const {
    return phase_ != phase::idle;
  }

  /// Returns whether a merge of all runs must begin.
  bool advance(run_table& table);
  /// Reports that this merge has made a step.
  void note_merge(const core::runs::merge_plan& plan);

private:
  enum class phase : uint8_t {
    idle,
    requested,
    flushing,
    awaiting_merge,
    merging
  };

  std::atomic<phase> phase_{phase::idle};
  /// The runs must have the rows of the commit logs before this one.
  uint64_t end_log_ = 0;
};

} // namespace covey::storage
