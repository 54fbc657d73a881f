// Collections of any type as items, the form in which they are copied, backed
// up and restored (docs/internals/format/collections.md).

#pragma once

#include "covey/core/linearizable/rows/collection_part.hpp"

namespace covey::core {

/// Fills `out` with the items from `cursor` on. The first cursor is 0. Returns
/// the next cursor, or 0 at the end.
uint64_t read_part(database& db, const key_head& head, uint64_t cursor,
                   collection_part& out);

/// As `read_part`, without the expired fields of a hash.
uint64_t read_unexpired_part(database& db, const key_head& head,
                             uint64_t cursor, collection_part& out);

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
