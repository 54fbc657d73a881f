// Rows that were read from the table of the partitions, for several threads.

#pragma once

#include "covey/storage/row_cache.hpp"
#include "covey/storage/runs/memtable.hpp"

#include <mutex>
#include <string>

namespace covey::storage {

/// Mirrors the table, and not the memtables above it. An empty value stands for
/// an absent row, so rows with empty values are not cached.
class shared_row_cache {
public:
  explicit shared_row_cache(size_t bytes) : rows_(bytes) {}

  bool find(std::string_view key, std::string& value) const;
  /// `era` is what `begin_era` last returned before the memtables were
  /// searched. If a write-out has begun since, the value may be stale and is
  /// dropped.
  void keep(std::string_view key, std::string_view value, uint64_t era);
  /// Call before each write-out.
  uint64_t begin_era();
  /// Call after the row has been committed to the table.
  void refresh(const packed_row& row);

private:
  mutable std::mutex mutex_;
  row_cache rows_;
  uint64_t era_ = 0;
};

} // namespace covey::storage
