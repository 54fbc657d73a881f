#include "covey/core/linearizable/rows/lists/list_parts.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/linearizable/rows/lists/row_list.hpp"

namespace covey::core::lists {

uint64_t read_items(database& db, const key_head& head, uint64_t cursor,
                    collection_part& out) {
  row_list list{db, head};
  uint64_t next = 0;
  list.read(cursor, list.size() - std::min(cursor, list.size()),
            [&](uint64_t index, std::string_view element) {
              if (!out.add(row_key::numbered({}, index), std::string{element}))
                next = index;
              return next == 0 && hold_element(db, element.size());
            });
  return next;
}

void add_items(database& db, key_head& head, const collection_items& items) {
  row_list list{db, head};
  for (const auto& [field, value] : items) {
    byte_reader in{field};
    auto index = in.u64();
    if (!in.done())
      return db.fail(operation_status::invalid,
                     "a list item has a malformed index");
    if (index > list.size() || (index < list.size() && list.at(index) != value))
      return db.fail(operation_status::invalid,
                     "the items do not continue the list; if a client has "
                     "changed it, delete the key and load it again");
    if (index == list.size()) {
      db.admit_value(value.size());
      list.push(side::right, value);
    }
  }
  head = list.head();
}

} // namespace covey::core::lists
