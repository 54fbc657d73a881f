// Lists as items (core/linearizable/rows/collection_part.hpp).

#pragma once

#include "covey/core/linearizable/rows/collection_part.hpp"

namespace covey::core::lists {

uint64_t read_items(database& db, const key_head& head, uint64_t cursor,
                    collection_part& out);
void add_items(database& db, key_head& head, const collection_items& items);

} // namespace covey::core::lists
