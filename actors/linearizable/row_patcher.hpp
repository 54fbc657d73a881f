// Writes repaired rows between the steps of the write-out.

#pragma once

#include "covey/core/linearizable/repair/chunk_repair.hpp"
#include "covey/storage/partitions/upkeep_step.hpp"

#include <optional>
#include <set>

namespace covey {

/// Handles one range of one space at a time. A row that an entry has changed
/// since `watch` is correct already, and newer than the peer's, so the patch
/// leaves it out. Keys are without the space.
class row_patcher {
public:
  /// Requires `is_idle`.
  void watch(uint32_t space, std::string from, std::string to);
  /// Changes from `to` on no longer matter.
  void narrow(const std::string& to);
  /// Ends the watch, and drops a patch that no step has taken.
  void cancel();
  /// The watch ends by itself if the space is discarded, too many of its rows
  /// change, or some are dropped.
  bool is_watching() const {
    return space_.has_value();
  }
  bool is_idle() const {
    return !space_ && !is_in_step_;
  }
  /// Requires `is_watching`. `repaired` has the keys of the table.
  void submit(const core::row_changes& changes,
              storage::damaged_range repaired);

  /// Must be called for each entry that is applied.
  void note(uint32_t space, std::string_view effects) {
    if (space_ == space)
      note_changes(effects);
  }
  /// A patch could bring the rows of a dropped range back.
  void note_drop(uint32_t space, std::string_view from, std::string_view to) {
    if (space_ == space && from < to_ && from_ < to)
      cancel();
  }
  void discard(uint32_t space) {
    if (space_ == space)
      cancel();
  }
  bool wants_step() const {
    return patch_.has_value();
  }
  /// Gives the patch to the step, and ends the watch.
  void join(storage::upkeep_step& step);
  /// That step has ended.
  void finish() {
    is_in_step_ = false;
  }

private:
  void note_changes(std::string_view effects);

  std::optional<uint32_t> space_;
  std::string from_;
  std::string to_;
  std::set<std::string, std::less<>> changed_;
  std::optional<storage::row_patch> patch_;
  bool is_in_step_ = false;
};

} // namespace covey
