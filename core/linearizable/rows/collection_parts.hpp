// Collections of any type as items, the form in which they are copied, backed
// up and restored (docs/internals/format/collections.md).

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

/// Fills `out` with the items from `cursor` on. The first cursor is 0. Returns
/// the next cursor, or 0 at the end.
uint64_t read_part(database& db, const key_head& head, uint64_t cursor,
                   collection_part& out);

/// Adds the items of the next part to the collection of `head`, which the
/// caller then stores. Repeating a part changes nothing. Malformed items fail
/// the database.
void add_part(database& db, key_head& head, const collection_items& items);

/// The whole collection as one value, without the fields that have expired.
std::string pack_collection(database& db, const key_head& head);

/// Replaces the key with a collection of `items`, or removes it if there are
/// none. An `expires_at_ms` of 0 means never.
void store_collection(database& db, std::string_view key, value_kind kind,
                      const collection_items& items, uint64_t expires_at_ms);

/// Replaces the key with a packed value of any type.
void store_packed(database& db, std::string_view key, std::string value,
                  uint64_t expires_at_ms);

} // namespace covey::core
