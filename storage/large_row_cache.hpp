// Rows that are too large for a row_cache.

#pragma once

#include "covey/core/base/shared_bytes.hpp"

#include <cstddef>
#include <list>
#include <string>
#include <string_view>
#include <unordered_map>

namespace covey::storage {

/// Each row has a buffer of its own, which readers can share. The row that was
/// used least recently goes first.
class large_row_cache {
public:
  /// `capacity`: bytes of all keys and values. The newest row is kept even if
  /// it exceeds that on its own.
  explicit large_row_cache(size_t capacity) : capacity_(capacity) {}

  /// Null if the row is not cached. Valid until the row is dropped.
  const core::shared_bytes* find(std::string_view key);
  const core::shared_bytes& keep(std::string_view key, std::string_view value);
  void forget(std::string_view key);
  void clear();

private:
  struct row {
    std::string key;
    core::shared_bytes value;
  };

  size_t capacity_;
  size_t bytes_ = 0;
  /// The most recently used row is the first.
  std::list<row> rows_;
  std::unordered_map<std::string_view, std::list<row>::iterator> by_key_;
};

} // namespace covey::storage
