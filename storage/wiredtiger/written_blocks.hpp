// Which blocks of its B-tree files WiredTiger has written since some time.

#pragma once

#include "covey/storage/wiredtiger/blocks.hpp"

#include <atomic>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace covey::storage {

/// Lets one thread overwrite blocks that a checkpoint has listed as free, while
/// WiredTiger reuses some of them. Files are named without their directory.
class written_blocks {
public:
  /// Forgets all earlier writes, and notes later ones only if `is_tracking`.
  void reset(bool is_tracking);
  /// Must precede the write.
  void note(const std::string& file, file_extent written);

  /// While the result exists, no write is noted and no file is truncated.
  std::unique_lock<std::mutex> lock() {
    return std::unique_lock{mutex_};
  }
  /// Requires the lock. `offset` is that of a block of the default size.
  bool has(const std::string& file, uint64_t offset) const;

private:
  std::atomic<bool> is_tracking_{false};
  std::mutex mutex_;
  std::map<std::string, std::vector<bool>> files_;
};

} // namespace covey::storage
