// Background scans that rebuild a shard's Merkle trees.

#pragma once

#include "covey/actors/storage/shard_trees.hpp"
#include "covey/actors/storage/table_reader.hpp"

#include <cstdint>
#include <optional>

namespace covey {

/// Chooses the next scan for the table reader, and passes each result to the
/// trees. At most one scan is in flight.
class index_rebuilder {
public:
  /// After this many consecutive failures a range is skipped.
  static constexpr uint32_t max_failures = 100;

  index_rebuilder(storage::table_id table, shard_trees& trees)
    : table_(table), trees_(trees) {}

  /// Empty if a scan is in flight or nothing needs rebuilding.
  std::optional<rows_query> next_query();
  /// Takes the result of the scan in flight.
  void take(const rows_page& page);

private:
  storage::table_id table_;
  shard_trees& trees_;
  bool in_flight_ = false;
  uint32_t failures_ = 0;
};

} // namespace covey
