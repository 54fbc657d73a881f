// The ranges that were dropped while a memtable took the writes.

#pragma once

#include "covey/core/runs/dropped_ranges.hpp"

#include <atomic>
#include <mutex>
#include <optional>

namespace covey::storage {

using core::runs::dropped_range;

/// One writer, and any number of readers. The mark of a range is the first
/// snapshot of the memtable that lacks its rows.
class memtable_drops {
public:
  void add(dropped_range x);

  bool empty() const {
    return is_empty_;
  }
  /// The first or last range of the snapshot that overlaps the given one. An
  /// empty `to` means no upper bound, and only for `first_in`.
  std::optional<dropped_range>
  first_in(std::string_view from, std::string_view to, uint64_t snapshot) const;
  std::optional<dropped_range>
  last_in(std::string_view from, std::string_view to, uint64_t snapshot) const;

private:
  std::atomic<bool> is_empty_{true};
  mutable std::mutex mutex_;
  core::runs::dropped_ranges ranges_;
};

} // namespace covey::storage
