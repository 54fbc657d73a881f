// The results of recent reads of segments.

#pragma once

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
  explicit fetched_rows(uint32_t tables)
    : rows_(tables == 1 ? 4 << 20 : 2 << 20) {}

  /// Sets `value` if the row is present. Nothing if the read is not cached.
  std::optional<presence> find(const segment& file, std::string_view key,
                               std::string& value) {
    std::lock_guard<std::mutex> lock{mutex_};
    auto entry = rows_.find(entry_key(file, key));
    if (!entry)
      return std::nullopt;
    value.assign(entry->substr(1));
    return static_cast<presence>(entry->front());
  }

  void keep(const segment& file, std::string_view key, presence found,
            std::string_view value) {
    if (found != presence::present)
      value = {};
    if (value.size() > row_cache::max_row)
      return;
    std::lock_guard<std::mutex> lock{mutex_};
    entry_.assign(1, static_cast<char>(found)).append(value);
    rows_.keep(entry_key(file, key), entry_);
  }

private:
  const std::string& entry_key(const segment& file, std::string_view key) {
    return key_.assign(file.uri()).append(1, '\0').append(key);
  }

  std::mutex mutex_;
  row_cache rows_;
  std::string key_;
  std::string entry_;
};

} // namespace covey::storage
