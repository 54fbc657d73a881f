// The exact size of a partition's data, for a leader that evicts keys.

#pragma once

#include "covey/core/linearizable/rows/row_layer.hpp"

namespace covey::core {

/// Counts the same rows as a `partition_ledger`, but is replicated with each
/// entry, so it has no delay. A scan finds the first count.
class data_size {
public:
  /// `rows` outlives this object.
  explicit data_size(row_reader& rows);

  /// Call it before the row is changed.
  void note(std::string_view key, const std::optional<std::string>& value);
  /// Saves `note` from reading a row that has just been read, or found absent.
  void remember(std::string_view key, std::optional<std::string_view> value);
  /// Counts up to `budget` more rows, and returns how many.
  size_t scan(size_t budget);

  bool is_complete() const {
    return cursor_.empty();
  }
  uint64_t bytes() const {
    return bytes_;
  }
  /// The value of `row_key::data_size`, if it has changed since the last call.
  std::optional<std::string> take_row();

private:
  row_reader& rows_;
  uint64_t bytes_ = 0;
  /// The first row that is not counted yet.
  std::string cursor_;
  bool has_changed_ = false;
  std::string known_key_;
  size_t known_bytes_ = 0;
};

} // namespace covey::core
