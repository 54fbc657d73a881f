// Sorted sets as items (core/linearizable/rows/collection_part.hpp).

#pragma once

#include "covey/core/linearizable/rows/collection_part.hpp"

namespace covey::core::sorted_sets {

void add_items(database& db, key_head& head, const collection_items& items);

} // namespace covey::core::sorted_sets
