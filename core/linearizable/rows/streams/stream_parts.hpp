// Streams as items (core/linearizable/rows/collection_part.hpp).

#pragma once

#include "covey/core/linearizable/rows/collection_part.hpp"

namespace covey::core::streams {

/// From this cursor on, `read_items` returns only the items of the groups.
inline constexpr uint64_t first_group_cursor = uint64_t{2} << 36;

uint64_t read_items(database& db, const key_head& head, uint64_t cursor,
                    collection_part& out);
void add_items(database& db, key_head& head, const collection_items& items);

} // namespace covey::core::streams
