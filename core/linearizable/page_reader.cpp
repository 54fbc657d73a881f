#include "covey/core/linearizable/page_reader.hpp"

#include "covey/core/linearizable/place_spans.hpp"
#include "covey/core/linearizable/rows/collection_parts.hpp"
#include "covey/core/linearizable/rows/hash_fields.hpp"
#include "covey/core/linearizable/rows/head_scan.hpp"
#include "covey/core/linearizable/rows/patch_rows.hpp"
#include "covey/core/linearizable/rows/string_pieces.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// Of a collection that a page returns as one value.
constexpr size_t max_whole_rows = 100'000;
constexpr size_t max_whole_collection_bytes = 16 << 20;
/// What a put writes besides the elements: head, expiry and garbage rows.
constexpr size_t rows_besides_elements = 4;

/// Collects the heads of one page.
class page_builder {
public:
  /// `limit` is that of the keys; 0: none.
  page_builder(database& db, const page_request& request, size_t limit)
    : db_(db), request_(request), limit_(limit) {}

  void scan(key_span places, bool is_reverse) {
    if (request_.only_keys)
      return look_up(*request_.only_keys, places);
    if (scan_heads(db_, std::move(places), is_reverse,
                   [this](std::string_view row, std::string_view value) {
                     return visit(row, value);
                   }))
      is_full = true;
  }

  std::vector<std::pair<std::string, key_head>> heads;
  bool is_full = false;
  uint32_t last_slot = 0;
  std::string last_key;

private:
  static constexpr size_t max_rows = 2048;
  /// A key's row has its value, which is read even if the page omits it.
  static constexpr size_t max_omitted_bytes = 2 << 20;

  /// The page ends at the last key, unless some keys lie beyond `places`.
  void look_up(const std::vector<std::string>& keys, const key_span& places) {
    for (const auto& key : keys) {
      auto place = row_key::place(db_.context().slot_for(key), key);
      if (place >= places.end)
        return;
      auto row = row_key::head_at(db_.totals().generation, place);
      if (place >= places.first && !visit(row, db_.get_row(row).value_or("")))
        return;
    }
    is_full = rows_ > 0;
  }

  /// Returns false once the page is full.
  bool visit(std::string_view row, std::string_view value) {
    auto slot = byte_reader{row.substr(row_key::kind_prefix_bytes)}.u16();
    auto key = row.substr(row_key::kind_prefix_bytes + 2);
    auto factor = slot == last_slot ? 2U : 1U;
    if (rows_ > 0
        && (bytes_ >= factor * request_.max_bytes || rows_ >= factor * max_rows
            || read_bytes_ >= bytes_ + factor * max_omitted_bytes
            || (limit_ != 0 && heads.size() >= limit_))) {
      is_full = true;
      if (slot != last_slot)
        last_key.clear();
      last_slot = slot;
      return false;
    }
    ++rows_;
    read_bytes_ += key.size() + value.size();
    last_slot = slot;
    last_key = key;
    // The key was created after the pin.
    if (value.empty())
      return true;
    auto head = decode_head(value);
    if (!head)
      db_.fail_damaged();
    else if (key.substr(0, request_.prefix.size()) == request_.prefix)
      add(key, std::move(*head));
    else if (request_.types_only)
      bytes_ += bytes_of_listed_key;
    return true;
  }

  void add(std::string_view key, key_head head) {
    if (request_.types_only)
      head.value.clear();
    else
      (head.has_pieces() ? bytes_ : rows_) += head.size;
    bytes_ += std::max(key.size() + head.value.size(),
                       request_.types_only ? bytes_of_listed_key : 0);
    heads.emplace_back(key, std::move(head));
  }

  database& db_;
  const page_request& request_;
  size_t limit_;
  size_t rows_ = 0;
  size_t bytes_ = 0;
  size_t read_bytes_ = 0;
};

/// Adds the collection or its next part to the page, and sets the page's
/// element cursor if more follows.
void add_collection(database& db, const page_request& x, const std::string& key,
                    const key_head& head, page_result& page) {
  const auto& limits = db.context().limits;
  // Parts do not depend on the page size, so that an incremental backup finds
  // those of an unchanged collection unchanged.
  auto max_rows = x.in_parts ? max_piece_items
                             : std::min(limits.rows_written, max_whole_rows)
                                 - rows_besides_elements;
  auto max_bytes = x.in_parts ? max_piece_bytes
                              : std::min(limits.bytes_written / 2,
                                         max_whole_collection_bytes);
  collection_part part{max_rows, max_bytes};
  // For the same reason they keep the expired fields, which have their times.
  page.next_element_cursor
    = x.in_parts ? read_part(db, head, x.element_cursor, part)
                 : read_unexpired_part(db, head, x.element_cursor, part);
  if (page.next_element_cursor != 0 && !x.in_parts)
    return db.fail(operation_status::too_large,
                   "key '" + key + "' is a " + to_string(head.kind) + " of "
                     + std::to_string(head.size)
                     + " elements, too large for one value; use 'covey "
                       "backup', or read it in ranges");
  auto items = part.sorted_items();
  // A hash goes with its last field.
  if (items.empty() && !x.in_parts && head.field_expiry_ms != 0)
    return;
  page.entries.push_back(
    {key, {encode_items(items, head.kind), head.version, head.expires_at_ms}});
}

void add_patch(database& db, const page_request& x, std::string_view spans,
               const key_head& head, page_result& page) {
  auto wanted = decode_element_changes(spans);
  if (!wanted)
    return db.fail(operation_status::invalid,
                   "the spans of elements are malformed");
  page.next_element_cursor = x.element_cursor;
  auto patch = read_patch(db, head, wanted->spans, page.next_element_cursor);
  page.entries.push_back(
    {x.after_key, {encode(patch), head.version, head.expires_at_ms}});
}

page_result read_next_part(database& db, const page_request& x) {
  page_result result{{}, x.slot, x.after_key};
  auto head = db.find(x.after_key);
  if (!head || head->kind == value_kind::string)
    return result;
  if (x.element_spans)
    add_patch(db, x, *x.element_spans, *head, result);
  else
    add_collection(db, x, x.after_key, *head, result);
  return result;
}

/// Adds the values to `result`, and moves its cursor back if they do not fit.
void add_values(database& db, const page_request& x, page_builder& page,
                page_result& result) {
  auto max_bytes_read
    = db.reads().bytes + std::max<size_t>(x.max_bytes, max_piece_bytes);
  for (auto& [key, head] : page.heads) {
    if (head.has_pieces() && !x.types_only)
      head.value = string_pieces{db, head}.read(0, head.size);
    // The delete is logged, so that a slower clock cannot bring the key back.
    if (db.has_expired(head))
      db.remove(key, head);
    else if (head.kind == value_kind::string)
      result.entries.push_back({key,
                                {pack_string(std::move(head.value)),
                                 head.version, head.expires_at_ms}});
    else if (x.types_only)
      result.entries.push_back({key, {encode_items({}, head.kind), {}, 0}});
    else
      add_collection(db, x, key, head, result);
    if (result.next_element_cursor != 0 || db.reads().bytes > max_bytes_read) {
      result.next_slot = db.context().slot_for(key);
      result.next_after_key = key;
      break;
    }
  }
}

/// Deletes the keys that have expired. False if there are too many for that.
bool remove_expired_keys(database& db) {
  constexpr size_t max_keys = 1024;
  auto generation = db.totals().generation;
  auto first_ms = db.notes().next_expiry_ms;
  auto now_ms = db.context().now_ms;
  std::vector<std::string> due;
  if (first_ms <= now_ms)
    db.scan_rows(row_key::expiry(generation, first_ms, {}),
                 row_key::expiry(generation, now_ms + 1, {}),
                 [&due](std::string_view row, std::string_view) {
                   due.emplace_back(
                     row.substr(row_key::kind_prefix_bytes + sizeof(uint64_t)));
                   return due.size() <= max_keys;
                 });
  if (due.size() > max_keys)
    return false;
  // The rows of slots that a split has taken remain for a while.
  const auto& context = db.context();
  for (const auto& key : due)
    if (auto slot = context.slot_for(key);
        context.first_slot <= slot && slot < context.end_slot)
      db.find(key);
  return true;
}

} // namespace

page_result count_page(database& db, const page_request& x) {
  const auto& context = db.context();
  if (x.slot != context.first_slot || !x.after_key.empty() || !x.prefix.empty()
      || x.last_slot + 1 < context.end_slot || !remove_expired_keys(db))
    return read_page(db, x);
  page_result result;
  result.next_slot = context.end_slot;
  result.counted_keys = count_keys(db);
  return result;
}

page_result read_page(database& db, const page_request& x) {
  db.notes().is_background = x.snapshot != 0;
  if (x.element_cursor != 0)
    return read_next_part(db, x);
  auto end_slot = std::min(x.last_slot + 1, db.context().end_slot);
  page_builder page{db, x, 0};
  page.scan(
    {row_key::place(x.slot, x.after_key + '\0'), row_key::place(end_slot, {})},
    false);
  page_result result;
  result.next_slot = page.is_full ? page.last_slot : end_slot;
  result.next_after_key = page.is_full ? page.last_key : std::string{};
  add_values(db, x, page, result);
  return result;
}

page_result read_range(database& db, const range_request& x) {
  db.notes().is_background = x.page.snapshot != 0;
  if (x.page.element_cursor != 0) {
    auto result = read_next_part(db, x.page);
    result.next_slot = 0;
    return result;
  }
  const auto& own = db.context().split.keys;
  auto keys = intersection(x.keys, own);
  page_builder page{db, x.page, x.limit};
  if (!keys.empty())
    page.scan(places_in_slot(x.page.slot, keys), x.is_reverse);
  page_result result;
  if (page.is_full)
    result.next_after_key = page.last_key;
  else if (!keys.empty() && x.is_reverse && keys.first != x.keys.first)
    result.next_after_key = own.first;
  else if (!keys.empty() && !x.is_reverse && keys.end != x.keys.end)
    result.next_after_key = key_before(own.end);
  add_values(db, x.page, page, result);
  result.next_slot = result.next_after_key.empty() ? x.page.last_slot + 1 : 0;
  return result;
}

} // namespace covey::core
