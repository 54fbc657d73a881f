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
  /// Of the files in `directory` whose names have one of the prefixes. They
  /// never count as cached if together they exceed `max_bytes`.
  cached_files(std::string directory, std::vector<std::string> prefixes,
               uint64_t max_bytes);

  /// As of the last check. Safe to call from any thread.
  bool are_cached() const {
    return are_cached_.load(std::memory_order_relaxed);
  }

private:
  std::vector<std::string> list_paths() const;
  /// Returns whether any part was missing.
  bool check(bool may_load);

  std::string directory_;
  std::vector<std::string> prefixes_;
  uint64_t max_bytes_;
  std::atomic<bool> are_cached_{false};
  /// Checks until the next load, so that a machine that is short of memory does
  /// not read the files again every second.
  int checks_before_load_ = 0;
  background_worker worker_;
};

} // namespace covey::storage
