#include "covey/core/linearizable/rows/row_collection.hpp"

#include "covey/core/values/collection_patch.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr uint64_t bucket_count = uint64_t{1} << 63;
/// Of the lengths of a field and its value.
constexpr size_t usual_length_bytes = 4;

uint64_t bucket_in(std::string_view row) {
  return byte_reader{row.substr(row.size() - sizeof(uint64_t))}.u64();
}

auto find_field(collection_items& items, std::string_view field) {
  return std::find_if(items.begin(), items.end(), [field](const auto& x) {
    return x.first == field;
  });
}

} // namespace

row_collection::row_collection(database& db, value_kind kind,
                               const std::optional<key_head>& head)
  : db_(db), was_empty_(!head || head->size == 0) {
  head_.kind = kind;
  if (head)
    head_ = *head;
}

std::string row_collection::key_of(uint64_t bucket) const {
  return row_key::numbered(
    row_key::elements(db_.totals().generation, head_.collection), bucket);
}

void row_collection::decode_bucket(std::string_view bytes,
                                   collection_items& out) {
  hold_element(db_, bytes.size());
  byte_reader in{rows_.emplace_front(bytes)};
  while (in.ok() && in.remaining() > 0) {
    auto field = in.bytes();
    out.emplace_back(field, in.bytes());
  }
  if (!in.ok())
    db_.fail_damaged();
}

collection_items& row_collection::read_bucket(std::string_view field) {
  // Hashing a long field costs as much as reading it.
  constexpr size_t long_field_bytes = 1024;
  if (field.size() > long_field_bytes && !db_.count_read(field.size()))
    field = {};
  auto bucket = bucket_of_field(field);
  if (std::exchange(last_bucket_, bucket) == bucket)
    return last_items_;
  last_items_.clear();
  if (head_.size == 0)
    return last_items_;
  auto key = key_of(bucket);
  if (!was_empty_ || db_.changes().changes().count(key) != 0)
    if (auto row = db_.get_row(key))
      decode_bucket(*row, last_items_);
  return last_items_;
}

void row_collection::write_bucket() {
  if (head_.collection == 0)
    head_ = db_.new_collection(head_.kind);
  changed_ = true;
  std::optional<std::string> row;
  if (!last_items_.empty()) {
    const auto& first = last_items_.front();
    row.emplace().reserve(first.first.size() + first.second.size()
                          + usual_length_bytes);
    byte_writer out{*row};
    for (const auto& [name, value] : last_items_) {
      out.bytes(name);
      out.bytes(value);
    }
  }
  db_.put_row(key_of(*last_bucket_), std::move(row));
  last_bucket_.reset();
}

std::optional<std::string_view> row_collection::find(std::string_view field) {
  auto& items = read_bucket(field);
  auto i = find_field(items, field);
  return i != items.end() ? std::optional{i->second} : std::nullopt;
}

bool row_collection::put(std::string_view field, std::string_view value) {
  db_.admit_value(std::max(field.size(), value.size()));
  auto& items = read_bucket(field);
  auto i = find_field(items, field);
  auto is_new = i == items.end();
  if (is_new)
    items.emplace_back(field, value);
  else
    i->second = value;
  write_bucket();
  head_.size += is_new ? 1 : 0;
  return is_new;
}

bool row_collection::erase(std::string_view field) {
  auto& items = read_bucket(field);
  auto i = find_field(items, field);
  if (i == items.end())
    return false;
  items.erase(i);
  write_bucket();
  --head_.size;
  return true;
}

uint64_t row_collection::read_range(uint64_t first, uint64_t end, size_t count,
                                    collection_items& out) {
  uint64_t next = 0;
  if (head_.size == 0 || first >= end)
    return next;
  db_.scan_rows(key_of(first), key_of(end),
                [&](std::string_view key, std::string_view value) {
                  if (out.size() >= count) {
                    next = bucket_in(key);
                    return false;
                  }
                  decode_bucket(value, out);
                  return true;
                });
  return next;
}

uint64_t row_collection::read_part(uint64_t cursor, collection_part& out) {
  // Under a pin, the rows that were created later appear as empty ones.
  constexpr size_t max_empty_rows = 4096;
  size_t empty_rows = 0;
  uint64_t next = 0;
  db_.scan_rows(key_of(std::min(cursor, bucket_count - 1)),
                key_of(bucket_count),
                [&](std::string_view key, std::string_view value) {
                  if (value.empty() && ++empty_rows > max_empty_rows)
                    next = bucket_in(key);
                  collection_items items;
                  decode_bucket(value, items);
                  // The items of a bucket share a cursor.
                  for (size_t i = 0; i < items.size() && next == 0; ++i)
                    if (!out.add(std::string{items[i].first},
                                 std::string{items[i].second}, i > 0))
                      next = bucket_in(key);
                  rows_.pop_front();
                  return next == 0;
                });
  return next;
}

collection_items row_collection::bucket(uint64_t number) {
  collection_items result;
  if (auto row = db_.get_row(key_of(number)))
    decode_bucket(*row, result);
  return result;
}

collection_items row_collection::all() {
  collection_items result;
  read_range(0, bucket_count, SIZE_MAX, result);
  if (db_.status() != operation_status::ok)
    return {};
  std::sort(result.begin(), result.end());
  return result;
}

collection_items row_collection::sample(size_t count, uint64_t random) {
  // The element after a random hash is likelier the wider the gap before it.
  // Drawing among several neighbours evens that out.
  constexpr size_t min_neighbours = 16;
  auto wanted = std::max(count, min_neighbours);
  auto first = hash64({}, random) % bucket_count;
  collection_items neighbours;
  read_range(first, bucket_count, wanted, neighbours);
  if (neighbours.size() < wanted)
    read_range(0, first, wanted, neighbours);
  return draw(neighbours, count, random);
}

uint64_t row_collection::page(uint64_t cursor, size_t count,
                              collection_items& out) {
  // Applications rely on Redis returning a small collection in one page.
  constexpr size_t small_size = 128;
  if (head_.size > small_size || cursor != 0)
    return read_range(cursor, bucket_count, count, out);
  out = all();
  return 0;
}

} // namespace covey::core
