// Keeps small files in the operating system's page cache.

#pragma once

#include "covey/storage/background_worker.hpp"

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

namespace covey::storage {

/// Checks once a second whether the page cache holds some files whole. While
/// they are small, it loads their missing parts on its own thread.
class cached_files {
public:
  /// Files that together exceed `max_bytes` never count as cached. A file that
  /// does not exist is empty.
  cached_files(std::vector<std::string> paths, uint64_t max_bytes);

  /// As of the last check. Safe to call from any thread.
  bool are_cached() const {
    return are_cached_.load(std::memory_order_relaxed);
  }

private:
  /// Returns whether any part was missing.
  bool check(bool may_load);

  std::vector<std::string> paths_;
  uint64_t max_bytes_;
  std::atomic<bool> are_cached_{false};
  /// Checks until the next load, so that a machine that is short of memory does
  /// not read the files again every second.
  int checks_before_load_ = 0;
  background_worker worker_;
};

} // namespace covey::storage
