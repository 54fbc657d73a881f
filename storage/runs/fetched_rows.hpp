// The results of recent reads of segments.

#pragma once

#include "covey/storage/large_row_cache.hpp"
#include "covey/storage/row_cache.hpp"
#include "covey/storage/runs/segment.hpp"

#include <mutex>
#include <optional>
#include <string>

namespace covey::storage {

/// Hands a row from the thread that read it from disk to the event loop.
/// Segments never change, so no entry can become stale. Thread-safe. Each table
/// has its own, so that shards share no lock.
class fetched_rows {
public:
  /// `tables`: how many there are in the store.
  explicit fetched_rows(uint32_t tables);

  /// Sets `value` if the row is present. Nothing if the read is not cached.
  std::optional<presence> find(const segment& file, std::string_view key,
                               std::string& value);
  void keep(const segment& file, std::string_view key, presence found,
            std::string_view value);

private:
  const std::string& entry_key(const segment& file, std::string_view key);

  std::mutex mutex_;
  row_cache rows_;
  large_row_cache large_;
  std::string key_;
  std::string entry_;
};

} // namespace covey::storage
