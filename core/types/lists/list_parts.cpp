#include "covey/core/types/lists/list_parts.hpp"

namespace covey::core::lists {

uint64_t read_items(database& db, const key_head&, uint64_t, collection_part&) {
  db.fail(operation_status::invalid, "the type is not supported");
  return 0;
}

void add_items(database& db, key_head&, const collection_items&) {
  db.fail(operation_status::invalid, "the type is not supported");
}

} // namespace covey::core::lists
