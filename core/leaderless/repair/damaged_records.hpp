// Which replicas can replace a damaged range of a record table, and what their
// replies amount to (docs/internals/design/damage.md).

#pragma once

#include "covey/core/cluster/ring/cluster_view.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// The records of one keyspace in one slot, from a requested key up to `end`.
struct range_page {
  /// False if the replica has damage here too, and may lack some records.
  bool is_complete = false;
  /// The first key that is not covered. Empty: the end of the slot.
  std::string end;
  /// By key.
  std::map<std::string, std::string> records;
};

std::string encode(const range_page& x);
std::optional<range_page> decode_range_page(std::string_view bytes);

/// Merges the replies of all other replicas, as far as each of them reaches. An
/// acknowledged write may be on any one of them. The result is complete if one
/// reply is. Nothing if a record cannot be decoded.
std::optional<range_page> merge_pages(const std::vector<range_page>& pages,
                                      conflict_policy policy);

/// The order of record keys, without the user's key.
struct keyspace_slot {
  uint32_t group = 0;
  uint32_t slot = 0;
  uint32_t keyspace = 0;
};

/// The first keyspace and slot at or after `from` whose records `me` stores as
/// a replica.
std::optional<keyspace_slot> first_replicated(const cluster_view& view,
                                              member_index me,
                                              const keyspace_slot& from);

/// The other replicas that have all of the slot.
std::vector<member_index> repair_sources(const preference_list& list,
                                         member_index me);

/// The record that replaces an unreadable one. `older` is from below the
/// damaged block, which may have replaced or deleted it. Empty strings mean no
/// record.
std::string repaired_record(std::string_view older, std::string_view fetched,
                            uint64_t watermark_ms, conflict_policy policy);

} // namespace covey::core
