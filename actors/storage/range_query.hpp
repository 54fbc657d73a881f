// Ranges of rows that a shard is about to scan.

#pragma once

#include "covey/storage/engine.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace covey {

/// From the first key up to but excluding the second; empty: to the end.
using key_range = std::pair<std::string, std::string>;

/// Asks a disk reader to read rows, so that the shard finds them cached.
struct range_query {
  /// The key of each row is a prefix followed by a key of `table`.
  struct named_records {
    storage::table_id table = 0;
    size_t prefix_bytes = 0;
  };

  storage::table_id table = 0;
  std::vector<key_range> ranges;
  /// Limits on all ranges together. The bytes are those of the values.
  size_t max_rows = 0;
  size_t max_bytes = SIZE_MAX;
  /// If set, up to `max_bytes` of these records are read as well.
  std::optional<named_records> records;
};

} // namespace covey
