#include "covey/core/linearizable/rows/lists/list_patches.hpp"

#include "covey/core/linearizable/rows/lists/row_list.hpp"

namespace covey::core::lists {

element_changes changed_elements(const changed_rows& rows,
                                 std::string_view old_value) {
  element_changes result;
  result.old_first = byte_reader{old_value}.u64();
  for (const auto& row : rows) {
    if (row.is_deleted)
      continue;
    auto position = row.name.substr(1);
    if (result.spans.empty() || result.spans.back().end != position)
      result.spans.push_back({std::string{position}, {}});
    result.spans.back().end
      = row_key::numbered({}, byte_reader{position}.u64() + 1);
  }
  return result;
}

void read_patch(database& db, const key_head& head,
                const std::vector<element_span>& wanted,
                collection_patch& out) {
  row_list list{db, head};
  out.first = byte_reader{head.value}.u64();
  auto index_of = [&out](const std::string& bound) {
    return std::clamp(byte_reader{bound}.u64(), out.first, out.first + out.size)
           - out.first;
  };
  size_t bytes = 0;
  auto is_full = [&] {
    return bytes >= max_piece_bytes || out.items.size() >= max_piece_items;
  };
  for (const auto& span : wanted) {
    auto next = index_of(span.first);
    auto end = std::max(next, index_of(span.end));
    list.read(next, end - next, [&](uint64_t index, std::string_view element) {
      out.add(row_key::numbered({}, out.first + index), std::string{element});
      bytes += element.size();
      ++next;
      return hold_element(db, element.size()) && !is_full();
    });
    out.spans.push_back({span.first, next < end
                                       ? row_key::numbered({}, out.first + next)
                                       : span.end});
    if (is_full() || db.status() != operation_status::ok)
      return;
  }
}

void apply_patch(database& db, key_head& head, const collection_patch& x) {
  if (list_positions::has_gaps(head.value))
    return db.fail(operation_status::invalid,
                   "a command has changed the list that the patch is for");
  byte_reader old{head.value};
  old.u64();
  auto source_first = old.remaining() > 0 ? old.u64() : x.old_first;
  row_list list{db, head};
  list.move_ends(x.first - source_first, x.size);
  for (const auto& item : x.items) {
    auto index = byte_reader{item.field}.u64() - x.first;
    if (index >= x.size)
      return db.fail(operation_status::invalid,
                     "an item of the patch is outside the list");
    db.admit_value(item.value.size());
    list.set(index, item.value);
  }
  head = list.head();
  head.value = row_key::numbered(head.value, x.first);
}

} // namespace covey::core::lists
