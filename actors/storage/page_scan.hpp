// Reading one page of a scan, on any thread.

#pragma once

#include "covey/storage/engine.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace covey {

struct page_query {
  storage::table_id table = 0;
  uint32_t group = 0;
  uint32_t keyspace = 0;
  /// The slots that may have records, in ascending order.
  std::vector<uint16_t> slots;
  /// Where the next page starts if all of `slots` fit into this one.
  uint32_t end_slot = 0;
  /// The last key that was returned from the first of `slots`, if any.
  std::string after;
  // As in replica_scan.
  std::string prefix;
  uint32_t max_bytes = 0;
  bool types_only = false;
  /// Set for `replica_scan::for_repair`: the known damage of the table. `after`
  /// is then included in the page.
  std::optional<std::vector<storage::damaged_range>> damage;
};

struct page_result {
  /// False if the store failed.
  bool ok = false;
  /// From core::encode_page.
  std::string page;
  /// Approximate bytes read from the store.
  size_t read_bytes = 0;
};

page_result read_page(storage::session& session, const page_query& query);

} // namespace covey
