// Rows that were read from the table of the partitions, for several threads.

#pragma once

#include "covey/storage/partitions/row_memory.hpp"
#include "covey/storage/runs/memtable.hpp"

#include <string>

namespace covey::storage {

/// One host's access to the cache of its node. The cache mirrors the table, and
/// not the memtables above it. An empty value stands for an absent row, so rows
/// with empty values are not cached.
class shared_row_cache {
public:
  explicit shared_row_cache(std::shared_ptr<row_memory> node);
  /// For a host that shares nothing.
  explicit shared_row_cache(size_t bytes)
    : shared_row_cache(std::make_shared<row_memory>(0, bytes, 1)) {}

  bool find(const hashed_key& key, std::string& value) const;
  bool find(std::string_view key, std::string& value) const {
    return find(with_hash(key), value);
  }
  /// `era` is what `begin_era` last returned before the memtables were
  /// searched. If a write-out has begun since, the value may be stale and is
  /// dropped.
  void keep(const hashed_key& key, std::string_view value, uint64_t era);
  /// Call before each write-out.
  uint64_t begin_era() {
    return ++era_;
  }
  uint64_t era() const {
    return era_;
  }
  /// Call after the row has been committed to the table.
  void refresh(const packed_row& row);
  /// The host has stopped. Its helpers can add no more rows.
  void close();

private:
  std::shared_ptr<row_memory> node_;
  std::atomic<uint64_t> era_{0};
};

} // namespace covey::storage
