// Leaves the expired fields of a hash out of a scan.

#pragma once

#include "covey/core/linearizable/rows/database.hpp"
#include "covey/core/values/collection.hpp"

namespace covey::core {

/// Hidden fields count against no limit on what a command reads or returns.
class expired_field_filter {
public:
  /// From now on, hides the fields that expire up to this time.
  void hide_until(uint64_t time_ms) {
    until_ms_ = time_ms;
  }
  /// Removes the hidden ones of the items from `first` on.
  void remove_from(collection_items& items, size_t first = 0) const;
  collection_items visible(collection_items items) const {
    remove_from(items);
    return items;
  }
  /// Whether a scanned row has only hidden fields. The row is then taken out of
  /// the reads that `db` has counted.
  bool skips_row(database& db, std::string_view key,
                 std::string_view value) const;

private:
  bool hides(std::string_view stored) const;

  /// 0: no field is hidden.
  uint64_t until_ms_ = 0;
};

} // namespace covey::core
