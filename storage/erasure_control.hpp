// Starts and observes the removal of deleted data from a store's files
// (docs/internals/design/erasure.md).

#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace covey::storage {

struct erasure_progress {
  bool is_running = false;
  /// The periodic erasure should begin.
  bool is_due = false;
  /// Of the sorted runs that the running erasure rewrites.
  uint64_t done_bytes = 0;
  uint64_t total_bytes = 0;
  /// Why the running erasure cannot continue, or why the last one has left
  /// deleted data in the files. Empty if there is no such reason.
  std::string obstacle;
  /// The earlier copies of the data directory that were moved aside. No erasure
  /// touches them.
  std::vector<std::string> set_aside;
};

/// Thread-safe.
class erasure_control {
public:
  virtual ~erasure_control() = default;

  /// Erases the rows that were removed or replaced before this call. No erasure
  /// may be running. `preparation_s` is the time for which the caller has
  /// waited until its own deletions reached the tables. Unless `is_prepared`,
  /// some have not, and the next periodic erasure is not postponed.
  virtual void begin(bool is_prepared, uint64_t preparation_s) = 0;
  virtual erasure_progress progress() const = 0;
};

} // namespace covey::storage
