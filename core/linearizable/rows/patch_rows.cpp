#include "covey/core/linearizable/rows/patch_rows.hpp"

#include "covey/core/linearizable/rows/collection_parts.hpp"
#include "covey/core/linearizable/rows/lists/list_patches.hpp"
#include "covey/core/linearizable/rows/lists/list_positions.hpp"
#include "covey/core/linearizable/rows/row_collection.hpp"
#include "covey/core/linearizable/rows/sorted_sets/sorted_set.hpp"
#include "covey/core/linearizable/rows/streams/stream_patches.hpp"

namespace covey::core {

namespace {

/// Reading a smaller collection whole saves a request of its own.
constexpr uint64_t min_patched_elements = 64;

uint64_t bucket_in_span(database& db, const element_span& x) {
  byte_reader in{x.first};
  auto result = in.u64();
  if (!in.done() || x.end != x.first + '\0' || result >> 63 != 0)
    db.fail(operation_status::invalid, "a span of elements is malformed");
  return result;
}

void read_buckets(database& db, const key_head& head,
                  const std::vector<element_span>& wanted,
                  collection_patch& out) {
  row_collection rows{db, head.kind, head};
  size_t bytes = 0;
  for (const auto& span : wanted) {
    if (bytes >= max_piece_bytes || out.spans.size() >= max_piece_items)
      return;
    for (const auto& [field, value] : rows.bucket(bucket_in_span(db, span))) {
      bytes += field.size() + value.size();
      out.add(std::string{field}, std::string{value});
    }
    out.spans.push_back(span);
  }
}

void clear_buckets(database& db, key_head& head, const collection_patch& x) {
  row_collection rows{db, head.kind, head};
  collection_items old;
  for (const auto& span : x.spans)
    for (const auto& item : rows.bucket(bucket_in_span(db, span)))
      old.push_back(item);
  if (head.kind == value_kind::sorted_set) {
    sorted_sets::sorted_set set{db, head};
    for (const auto& item : old)
      set.erase(item.first);
    head = set.flush();
    return;
  }
  for (const auto& item : old)
    rows.erase(item.first);
  head = rows.finish();
}

} // namespace

std::optional<element_changes> changed_elements(database& db,
                                                const key_head& head,
                                                std::string_view old_value,
                                                std::string_view value) {
  if (head.size < min_patched_elements || head.is_packed())
    return std::nullopt;
  if (head.kind == value_kind::list
      && (lists::list_positions::has_gaps(old_value)
          || lists::list_positions::has_gaps(value)))
    return std::nullopt;
  auto prefix = row_key::elements(db.totals().generation, head.collection);
  changed_rows rows;
  const auto& all = db.changes().changes();
  auto has_buckets
    = head.kind != value_kind::list && head.kind != value_kind::stream;
  element_changes result;
  constexpr size_t usual_rows = 8;
  rows.reserve(has_buckets ? 0 : usual_rows);
  for (auto i = all.lower_bound(row_probe{prefix});
       i != all.end()
       && std::string_view{i->first}.substr(0, prefix.size()) == prefix;
       ++i) {
    auto name = std::string_view{i->first}.substr(prefix.size());
    if (!has_buckets)
      rows.push_back({name, !i->second.value});
    else if (static_cast<uint8_t>(name.front()) < 0x80)
      result.spans.push_back(span_of_element(name));
    else
      break;
  }
  if (head.kind == value_kind::list)
    return lists::changed_elements(rows, old_value);
  if (head.kind == value_kind::stream)
    return streams::changed_elements(rows, old_value, value);
  return result;
}

collection_patch read_patch(database& db, const key_head& head,
                            const std::vector<element_span>& wanted,
                            uint64_t& cursor) {
  collection_patch result;
  result.kind = head.kind;
  result.size = head.size;
  if (head.kind == value_kind::stream) {
    cursor = streams::read_patch(db, head, wanted, cursor, result);
    return result;
  }
  cursor = 0;
  if (head.kind == value_kind::list)
    lists::read_patch(db, head, wanted, result);
  else
    read_buckets(db, head, wanted, result);
  return result;
}

void apply_patch(database& db, key_head& head, const collection_patch& x) {
  if (head.kind == value_kind::list) {
    lists::apply_patch(db, head, x);
  } else {
    if (head.kind == value_kind::stream)
      streams::clear_spans(db, head, x);
    else
      clear_buckets(db, head, x);
    collection_items items;
    for (const auto& item : x.items)
      items.emplace_back(item.field, item.value);
    add_part(db, head, items);
  }
  if (x.is_last && head.size != x.size)
    db.fail(operation_status::invalid,
            "the patch leaves " + std::to_string(head.size)
              + " elements instead of " + std::to_string(x.size));
}

} // namespace covey::core
