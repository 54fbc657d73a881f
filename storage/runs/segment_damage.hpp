// The key ranges of one segment that cannot be read.

#pragma once

#include "covey/storage/engine.hpp"

#include <atomic>
#include <mutex>
#include <optional>
#include <string_view>
#include <vector>

namespace covey::storage {

/// WiredTiger's kind of error code for a read within the range; 0 once it is
/// repaired. A read that began at `latest_number` does not see the rows of a
/// later repair, so it must not skip that range.
int error_in(const damaged_range& x, uint64_t latest_number = UINT64_MAX);
/// The status of a read that has returned this code.
status status_of_read(int code);

/// Thread-safe.
class segment_damage {
public:
  /// Rises whenever damage is found or repaired in any segment of this process.
  /// A repaired range has the number of its repair.
  static uint64_t latest_number();

  bool empty() const {
    return is_empty_;
  }
  /// The range that has `key`.
  std::optional<damaged_range> at(std::string_view key) const;
  /// The range that has the keys directly before `end`.
  std::optional<damaged_range> before(std::string_view end) const;
  /// The ranges that are not repaired, without their keys before `from`.
  std::vector<damaged_range> unrepaired(std::string_view from) const;

  void add(const std::string& from, const std::string& to);
  /// Adds keys before a damaged block that the segment is known not to have.
  /// They count as repaired, so that a read does not step from there into the
  /// block.
  void add_empty(const std::string& from, const std::string& to);
  /// As `session::mark_damage`.
  void mark(const damaged_range& x);

private:
  /// Replaces what is known about the keys of `x`. Requires the lock.
  void replace(damaged_range x);
  /// Makes `key` the start of a range if it lies inside one.
  void split_at(const std::string& key);

  std::atomic<bool> is_empty_{true};
  mutable std::mutex mutex_;
  /// In order, without overlaps.
  std::vector<damaged_range> ranges_;
};

/// Returns the result of a point read that no repair has overlapped. Such a
/// read could miss the new row in the memtable, and then skip the repaired
/// block.
template <class Read>
auto repeat_after_repair(const Read& read) {
  for (;;) {
    auto number = segment_damage::latest_number();
    auto result = read();
    if (number == segment_damage::latest_number())
      return result;
  }
}

} // namespace covey::storage
