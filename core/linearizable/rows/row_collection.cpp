#include "covey/core/linearizable/rows/row_collection.hpp"

#include "covey/core/values/collection_patch.hpp"
#include "covey/core/values/hash_value.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr uint64_t bucket_count = uint64_t{1} << 63;
/// Of the lengths of a field and its value.
constexpr size_t usual_length_bytes = 4;
/// Packing scans the rows, and a scan passes those that were deleted recently.
/// So a collection that has had more elements than this is never packed again.
constexpr size_t max_size_to_pack_later = 4096;
/// Replaces the lower bound of such a collection.
constexpr uint64_t never_packed = uint64_t{1} << 48;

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
  : expiries(db), large(db), db_(db), is_new_(!head),
    was_empty_(!head || head->size == 0) {
  head_.kind = kind;
  if (head)
    head_ = *head;
}

std::string row_collection::key_of(uint64_t bucket) const {
  return row_key::numbered(
    row_key::elements(db_.totals().generation, head_.collection), bucket);
}

uint64_t row_collection::expiry_of(std::string_view stored) const {
  return head_.kind == value_kind::hash
           ? decode_hash_value(stored).expires_at_ms
           : 0;
}

void row_collection::decode_bucket(std::string_view bytes,
                                   collection_items& out) {
  hold_element(db_, bytes.size());
  if (large_fields::is_stub(bytes))
    return large.open(rows_.emplace_front(bytes), out);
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
  if (!was_empty_ || db_.changes().changes().count(row_probe{key}) != 0)
    if (auto row = db_.get_row(key))
      decode_bucket(*row, last_items_);
  return last_items_;
}

void row_collection::write_bucket(uint64_t large_bytes) {
  if (head_.collection == 0) {
    auto fresh = db_.new_collection(head_.kind);
    head_.collection = fresh.collection;
    if (is_new_)
      head_.expires_at_ms = fresh.expires_at_ms;
  }
  changed_ = true;
  auto row = large.store(head_, *last_bucket_, last_items_, large_bytes);
  if (!row && !last_items_.empty()) {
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

packed_elements::position row_collection::find_packed(std::string_view field) {
  // A command can look up any number of fields.
  db_.count_read(0);
  auto result = packed_elements::find(head_.value, field);
  if (!result)
    db_.fail_damaged();
  return result.value_or(packed_elements::position{});
}

collection_items row_collection::packed_items(uint64_t first, uint64_t end) {
  collection_items result;
  result.reserve(std::min<uint64_t>(head_.size, packed_elements::max_count));
  hold_element(db_, head_.value.size());
  if (!packed_elements::decode(rows_.emplace_front(head_.value), result)
      || result.size() != head_.size) {
    db_.fail_damaged();
    return {};
  }
  auto is_outside = [first, end](const auto& x) {
    auto number = bucket_of_field(x.first);
    return number < first || number >= end;
  };
  if (first != 0 || end != bucket_count)
    result.erase(std::remove_if(result.begin(), result.end(), is_outside),
                 result.end());
  return result;
}

std::optional<std::string_view> row_collection::find(std::string_view field) {
  if (head_.is_packed()) {
    auto found = find_packed(field);
    if (found.size == 0 || found.value.empty())
      return found.size == 0 ? std::nullopt
                             : std::optional{std::string_view{""}};
    hold_element(db_, found.value.size());
    // The view must outlast changes of the head.
    return rows_.emplace_front(found.value);
  }
  auto& items = read_bucket(field);
  auto i = find_field(items, field);
  return i != items.end() ? std::optional{i->second} : std::nullopt;
}

std::optional<bool> row_collection::put_packed(std::string_view field,
                                               std::string_view value) {
  auto old = find_packed(field);
  auto is_new = old.size == 0;
  if (head_.value.size() - old.size + packed_elements::size_of(field, value)
        > packed_elements::max_bytes
      || (is_new && head_.size >= packed_elements::max_count))
    return std::nullopt;
  if (head_.size == 0 && is_new_)
    head_.expires_at_ms = db_.default_expiry_ms();
  expiries.note(head_, field, expiry_of(old.value), expiry_of(value));
  std::string element;
  packed_elements::append(field, value, element);
  head_.value.replace(old.offset, old.size, element);
  head_.size += is_new ? 1 : 0;
  changed_ = true;
  return is_new;
}

void row_collection::spill() {
  auto items = packed_items(0, bucket_count);
  head_.collection = db_.new_collection(head_.kind).collection;
  head_.size = 0;
  head_.value.clear();
  was_empty_ = true;
  last_bucket_.reset();
  for (const auto& [field, value] : items)
    put_in_row(field, value);
}

uint64_t row_collection::min_bytes() const {
  return byte_reader{head_.value}.varint();
}

void row_collection::count_bytes(size_t removed, size_t added) {
  if (!may_pack())
    return;
  auto bytes = min_bytes();
  if (bytes == never_packed)
    return;
  head_.value.clear();
  byte_writer{head_.value}.varint(head_.size > max_size_to_pack_later
                                    ? never_packed
                                    : bytes - std::min<uint64_t>(bytes, removed)
                                        + added);
}

bool row_collection::put_in_row(std::string_view field,
                                std::string_view value) {
  auto& items = read_bucket(field);
  auto i = find_field(items, field);
  auto is_new = i == items.end();
  auto large_bytes = items.empty() ? 0 : large.size_behind(items[0].second);
  auto old_bytes
    = is_new ? 0 : large_bytes + packed_elements::size_of(field, i->second);
  auto old_ms = is_new ? 0 : expiry_of(i->second);
  // A bucket of several fields holds their whole values.
  if (is_new && large_bytes != 0)
    items[0].second = large.load(head_, items[0].first, items[0].second);
  if (is_new)
    items.emplace_back(field, value);
  else
    i->second = value;
  write_bucket(large_bytes);
  expiries.note(head_, field, old_ms, expiry_of(value));
  head_.size += is_new ? 1 : 0;
  count_bytes(old_bytes, packed_elements::size_of(field, value));
  return is_new;
}

bool row_collection::put(std::string_view field, std::string_view value) {
  auto own
    = head_.kind == value_kind::hash ? decode_hash_value(value).bytes : value;
  db_.admit_value(std::max(field.size(), own.size()));
  return replace(field, value);
}

bool row_collection::replace(std::string_view field, std::string_view value) {
  if (head_.is_packed() || (head_.collection == 0 && may_pack()))
    if (auto is_new = put_packed(field, value))
      return *is_new;
  if (head_.is_packed())
    spill();
  return put_in_row(field, value);
}

bool row_collection::erase(std::string_view field) {
  if (head_.is_packed()) {
    auto old = find_packed(field);
    if (old.size == 0)
      return false;
    expiries.note(head_, field, expiry_of(old.value), 0);
    head_.value.erase(old.offset, old.size);
    changed_ = true;
  } else {
    auto& items = read_bucket(field);
    auto i = find_field(items, field);
    if (i == items.end())
      return false;
    auto large_bytes = large.size_behind(i->second);
    count_bytes(large_bytes + packed_elements::size_of(field, i->second), 0);
    expiries.note(head_, field, expiry_of(i->second), 0);
    items.erase(i);
    write_bucket(large_bytes);
  }
  --head_.size;
  return true;
}

void row_collection::pack_if_small() {
  constexpr auto max_bytes = packed_elements::max_bytes / 2;
  // The rows of a collection that no stored head names would never be deleted.
  if (!may_pack() || head_.collection == 0 || head_.size == 0 || was_empty_
      || head_.size > packed_elements::max_count / 2 || min_bytes() > max_bytes)
    return;
  // That row marks an unfinished restore.
  if (db_.get_row(key_of(UINT64_MAX)))
    return;
  collection_items items;
  size_t bytes = 0;
  db_.scan_rows(key_of(0), key_of(bucket_count),
                [&](std::string_view, std::string_view value) {
                  auto first = items.size();
                  decode_bucket(value, items);
                  for (auto i = first; i < items.size(); ++i)
                    bytes += large.size_behind(items[i].second)
                             + packed_elements::size_of(items[i].first,
                                                        items[i].second);
                  return bytes <= max_bytes;
                });
  head_.value.clear();
  if (bytes > max_bytes || items.size() != head_.size)
    return count_bytes(0, bytes);
  std::sort(items.begin(), items.end());
  for (const auto& [field, value] : items)
    packed_elements::append(field, value, head_.value);
  head_.collection = 0;
}

const key_head& row_collection::finish() {
  expiries.save(head_);
  return head_;
}

const key_head& row_collection::pack_and_finish() {
  pack_if_small();
  return finish();
}

void row_collection::save(std::string_view key,
                          const std::optional<key_head>& old,
                          bool has_elements) {
  if (changed_ && has_elements)
    db_.store(key, pack_and_finish(), old);
  else if (changed_ && old)
    db_.remove(key, *old, finish().size == 0);
}

uint64_t row_collection::read_range(uint64_t first, uint64_t end, size_t count,
                                    collection_items& out, size_t max_skipped) {
  uint64_t next = 0;
  if (head_.size == 0 || first >= end)
    return next;
  if (head_.is_packed()) {
    auto items = expired.visible(packed_items(first, end));
    out.insert(out.end(), items.begin(), items.end());
    return next;
  }
  db_.scan_rows(key_of(first), key_of(end),
                [&](std::string_view key, std::string_view value) {
                  if (out.size() >= count || max_skipped == 0) {
                    next = bucket_in(key);
                    return false;
                  }
                  if (expired.skips_row(db_, key, value)) {
                    --max_skipped;
                    return true;
                  }
                  auto known = out.size();
                  decode_bucket(value, out);
                  expired.remove_from(out, known);
                  return true;
                });
  return next;
}

uint64_t row_collection::read_part(uint64_t cursor, collection_part& out) {
  if (head_.is_packed()) {
    for (const auto& [field, value] :
         expired.visible(packed_items(cursor, bucket_count)))
      out.add(std::string{field}, std::string{value}, true);
    return 0;
  }
  // Under a pin, the rows that were created later appear as empty ones.
  constexpr size_t max_empty_rows = 4096;
  size_t empty_rows = 0;
  uint64_t next = 0;
  std::optional<uint64_t> stub;
  auto add_row = [&](std::string_view key, std::string_view value) {
    if (value.empty() && ++empty_rows > max_empty_rows)
      next = bucket_in(key);
    if (expired.skips_row(db_, key, value))
      return true;
    // Its pieces can be read only after the scan.
    if (large_fields::is_stub(value)) {
      stub = bucket_in(key);
      return false;
    }
    collection_items items;
    decode_bucket(value, items);
    expired.remove_from(items);
    // The items of a bucket share a cursor.
    for (size_t i = 0; i < items.size() && next == 0; ++i)
      if (!out.add(std::string{items[i].first}, std::string{items[i].second},
                   i > 0))
        next = bucket_in(key);
    rows_.pop_front();
    return next == 0;
  };
  for (auto first = std::min(cursor, bucket_count - 1); first < bucket_count;
       first = *std::exchange(stub, std::nullopt) + 1) {
    db_.scan_rows(key_of(first), key_of(bucket_count), add_row);
    if (!stub)
      break;
    for (const auto& [field, value] : expired.visible(bucket(*stub)))
      if (!out.add(std::string{field}, std::string{value}))
        return *stub;
  }
  return next;
}

collection_items row_collection::bucket(uint64_t number) {
  if (head_.is_packed())
    return packed_items(number, number + 1);
  collection_items result;
  if (auto row = db_.get_row(key_of(number)))
    decode_bucket(*row, result);
  for (auto& [field, value] : result)
    value = large.load(head_, field, value);
  return result;
}

collection_items row_collection::all() {
  if (head_.is_packed())
    return expired.visible(packed_items(0, bucket_count));
  collection_items result;
  result.reserve(
    std::min<uint64_t>(head_.size, db_.context().limits.rows_read));
  read_range(0, bucket_count, SIZE_MAX, result);
  if (db_.status() != operation_status::ok)
    return {};
  if (result.size() <= max_sorted_size)
    std::sort(result.begin(), result.end());
  return result;
}

collection_items row_collection::sample(size_t count, uint64_t random) {
  if (head_.is_packed())
    return draw(all(), count, random);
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
  // A page may be short or empty, so it need not pass all expired fields.
  constexpr size_t max_skipped = 4096;
  if (head_.size > small_size || cursor != 0)
    return read_range(cursor, bucket_count, count, out, max_skipped);
  out = all();
  return 0;
}

} // namespace covey::core
