#include "covey/core/types/sorted_sets/sorted_set_parts.hpp"

namespace covey::core::sorted_sets {

void add_items(database& db, key_head&, const collection_items&) {
  db.fail(operation_status::invalid, "the type is not supported");
}

} // namespace covey::core::sorted_sets
