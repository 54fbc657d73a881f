#include "covey/core/linearizable/rows/sorted_sets/sorted_set_parts.hpp"

#include "covey/core/linearizable/rows/sorted_sets/scores.hpp"
#include "covey/core/linearizable/rows/sorted_sets/sorted_set.hpp"

namespace covey::core::sorted_sets {

void add_items(database& db, key_head& head, const collection_items& items) {
  sorted_set set{db, head};
  for (const auto& [member, bytes] : items) {
    auto score = decode_score(bytes);
    if (!score)
      return db.fail(operation_status::invalid,
                     "a score of the sorted set is not a number; check the "
                     "source of the data");
    if (db.status() != operation_status::ok)
      return;
    set.put(member, *score, set.score_of(member));
  }
  head = set.flush();
}

} // namespace covey::core::sorted_sets
