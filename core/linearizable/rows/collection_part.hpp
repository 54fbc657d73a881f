// The items and changed rows that each type of collection reads and writes in
// parts (docs/internals/format/collections.md).

#pragma once

#include "covey/core/linearizable/rows/database.hpp"

#include <deque>

namespace covey::core {

/// Some or all items of a collection.
class collection_part {
public:
  /// A part takes one item of any size, and otherwise up to these limits.
  explicit collection_part(size_t max_items = SIZE_MAX,
                           size_t max_bytes = SIZE_MAX)
    : max_items_(max_items), max_bytes_(max_bytes) {}

  /// Returns false, and adds nothing, if the part is full and the item is not
  /// `forced`.
  bool add(std::string field, std::string value, bool forced = false);
  /// Views into this object.
  collection_items sorted_items() const;

private:
  size_t max_items_;
  size_t max_bytes_;
  size_t bytes_ = 0;
  std::deque<std::pair<std::string, std::string>> items_;
};

/// A row of a collection that an operation has changed.
struct changed_row {
  /// What follows the collection's prefix.
  std::string_view name;
  bool is_deleted = false;
};
/// In ascending order.
using changed_rows = std::vector<changed_row>;

} // namespace covey::core
