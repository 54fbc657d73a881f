#include "covey/core/linearizable/rows/large_fields.hpp"

#include "covey/core/linearizable/rows/string_pieces.hpp"
#include "covey/core/values/collection_patch.hpp"

namespace covey::core {

namespace {

// DO NOT CHANGE: both are stored.
/// A length of 0 in two bytes, which begins no other bucket.
constexpr std::string_view stub_mark{"\x80\x00", 2};
constexpr uint8_t field_pieces_tag = 0x81;

/// A row up to this size is kept in the row cache.
constexpr size_t max_whole_field_bytes = 15 << 10;
/// Enough for the envelope of a `hash_value`.
constexpr size_t start_bytes = 32;

string_pieces pieces_of(database& db, const key_head& head, uint64_t bucket) {
  return {db, row_key::numbered(db.rows_of(head, field_pieces_tag), bucket)};
}

} // namespace

bool large_fields::is_stub(std::string_view row) {
  return row.substr(0, stub_mark.size()) == stub_mark;
}

void large_fields::open(std::string_view stub, collection_items& out) {
  byte_reader in{stub.substr(stub_mark.size())};
  auto size = byte_reader{in.bytes()}.u64();
  auto field = in.bytes();
  auto start = in.bytes();
  if (!in.done() || start.empty() || size < start.size())
    return db_.fail_damaged();
  sizes_.emplace(start.data(), size);
  out.emplace_back(field, start);
}

std::string_view large_fields::load(const key_head& head,
                                    std::string_view field,
                                    std::string_view stored) {
  auto size = size_behind(stored);
  if (size == 0 || !hold_element(db_, size))
    return stored;
  return values_.emplace_front(
    pieces_of(db_, head, bucket_of_field(field)).read(0, size));
}

std::optional<std::string> large_fields::store(const key_head& head,
                                               uint64_t bucket,
                                               const collection_items& items,
                                               uint64_t old_size) {
  if (head.kind != value_kind::hash || items.size() != 1
      || items.front().second.size() <= max_whole_field_bytes
      || !db_.context().features.has(feature::large_fields)) {
    if (old_size != 0)
      pieces_of(db_, head, bucket).assign({}, old_size);
    return std::nullopt;
  }
  auto [field, value] = items.front();
  pieces_of(db_, head, bucket).assign(value, old_size);
  std::string stub{stub_mark};
  byte_writer out{stub};
  out.bytes(row_key::numbered({}, value.size()));
  out.bytes(field);
  out.bytes(value.substr(0, start_bytes));
  return stub;
}

} // namespace covey::core
