// Works on slices of a table's ranges at their partition's leader.

#pragma once

#include "covey/core/dynamodb/rows/leader_call.hpp"

namespace covey::core::dynamodb {

// Each takes the other end of its range first (bytes), and its reply begins
// with the key of the next call (bytes), which is empty at the end.

/// Takes the part (u32), whether the range is reversed, counts only and fetches
/// items (u8 each), the items and bytes that the page has room for (varint) and
/// the filter. Replies with the numbers of a `range_page` (varint), the key at
/// which the page is full (optional item), and the matching items.
void read_slice(leader_call& call);
/// The same, but a schema with the keys of the table and the index precedes the
/// range.
void read_slice_with_schema(leader_call& call);
/// Deletes keys.
void purge_slice(leader_call& call);

} // namespace covey::core::dynamodb
