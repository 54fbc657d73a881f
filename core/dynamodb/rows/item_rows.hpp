// Reads and writes items at their partition's leader.

#pragma once

#include "covey/core/dynamodb/rows/leader_call.hpp"

namespace covey::core::dynamodb {

/// As in DynamoDB, an item whose TTL is further in the past never expires.
inline constexpr uint64_t max_ttl_age_ms = 5ULL * 365 * 24 * 3600 * 1000;

/// Replies with the stored item, or nothing.
void get_stored_item(leader_call& call);
/// Takes a `write_mode` (u8), for `stamped` a stamp (bytes), and an
/// `item_write`. Replies with its outcome. An `extended_reply` has the stamp
/// first.
void write_stored_item(leader_call& call);
/// Deletes some of the table's expired items. Replies with their number
/// (varint), and whether more may be due (u8).
void expire_items(leader_call& call);
/// Takes an index (u32), or 0 for the TTL setting, and applies it to a slice of
/// the items. Replies with the next key (bytes), which is empty at the end.
void backfill_items(leader_call& call);

} // namespace covey::core::dynamodb
