#include "covey/core/linearizable/rows/collection_parts.hpp"

#include "covey/core/linearizable/rows/hash_fields.hpp"
#include "covey/core/linearizable/rows/lists/list_parts.hpp"
#include "covey/core/linearizable/rows/sorted_sets/sorted_set_parts.hpp"
#include "covey/core/linearizable/rows/streams/stream_parts.hpp"

namespace covey::core {

uint64_t read_part(database& db, const key_head& head, uint64_t cursor,
                   collection_part& out) {
  if (head.kind == value_kind::list)
    return lists::read_items(db, head, cursor, out);
  if (head.kind == value_kind::stream)
    return streams::read_items(db, head, cursor, out);
  // A sorted set keeps its scores as a hash keeps its values.
  return row_collection{db, head.kind, head}.read_part(cursor, out);
}

uint64_t read_unexpired_part(database& db, const key_head& head,
                             uint64_t cursor, collection_part& out) {
  return head.field_expiry_ms != 0
           ? hash_fields{db, head}.read_part(cursor, out)
           : read_part(db, head, cursor, out);
}

void add_part(database& db, key_head& head, const collection_items& items) {
  if (head.kind == value_kind::list)
    return lists::add_items(db, head, items);
  if (head.kind == value_kind::stream)
    return streams::add_items(db, head, items);
  if (head.kind == value_kind::sorted_set)
    return sorted_sets::add_items(db, head, items);
  row_collection rows{db, head.kind, head};
  for (const auto& [field, value] : items)
    rows.put(field, value);
  head = rows.finish();
}

std::string pack_collection(database& db, const key_head& head) {
  collection_part all;
  read_unexpired_part(db, head, 0, all);
  if (db.status() != operation_status::ok)
    return encode_items({}, head.kind);
  return encode_items(all.sorted_items(), head.kind);
}

void store_collection(database& db, std::string_view key, value_kind kind,
                      const collection_items& items, uint64_t expires_at_ms) {
  auto old = db.find(key);
  if (items.empty()) {
    if (old)
      db.remove(key, *old);
    return;
  }
  key_head head;
  head.kind = kind;
  // These get an ID only if they cannot be packed.
  if (kind != value_kind::hash && kind != value_kind::set)
    head = db.new_collection(kind);
  add_part(db, head, items);
  head.expires_at_ms = expires_at_ms;
  db.store(key, std::move(head), old);
}

void store_packed(database& db, std::string_view key, std::string value,
                  uint64_t expires_at_ms) {
  auto kind = kind_of(value);
  auto items = decode_items(value, kind);
  if (!items)
    db.store_string(key, unpack_string(std::move(value)), expires_at_ms);
  else if (items->empty())
    db.fail(operation_status::invalid,
            "the value is the encoding of a collection without elements; "
            "delete the key instead");
  else
    store_collection(db, key, kind, *items, expires_at_ms);
}

} // namespace covey::core
