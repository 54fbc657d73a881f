#include "covey/core/linearizable/rows/hash_fields.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// Decodes the stored values of the items from `first` on.
void decode_hash_values(row_collection& rows, collection_items& items,
                        size_t first) {
  for (auto i = first; i < items.size(); ++i) {
    auto& [field, value] = items[i];
    value = decode_hash_value(rows.large.load(rows.head(), field, value)).bytes;
  }
}

} // namespace

hash_fields::hash_fields(database& db, const std::optional<key_head>& head)
  : rows_(db, value_kind::hash, head),
    now_ms_(db.context().may_expire ? db.context().now_ms : 0) {
  if (!head || head->field_expiry_ms == 0)
    return;
  if (head->has_expired_fields)
    now_ms_ = std::max(now_ms_, head->field_expiry_ms);
  if (head->field_expiry_ms > now_ms_)
    return;
  expired_ = std::min(rows_.expiries.count_until(*head, now_ms_), head->size);
  rows_.expired.hide_until(now_ms_);
}

std::optional<hash_value>
hash_fields::find_with_expiry(std::string_view field) {
  auto stored = rows_.find(field);
  if (!stored)
    return std::nullopt;
  auto result
    = decode_hash_value(rows_.large.load(rows_.head(), field, *stored));
  return result.has_expired(now_ms_) ? std::nullopt : std::optional{result};
}

std::optional<size_t> hash_fields::size_of(std::string_view field) {
  auto stored = rows_.find(field);
  if (!stored)
    return std::nullopt;
  auto start = decode_hash_value(*stored);
  if (start.has_expired(now_ms_))
    return std::nullopt;
  auto whole
    = std::max<size_t>(rows_.large.size_behind(*stored), stored->size());
  return start.bytes.size() + (whole - stored->size());
}

std::optional<std::string_view> hash_fields::find(std::string_view field) {
  auto found = find_with_expiry(field);
  return found ? std::optional{found->bytes} : std::nullopt;
}

bool hash_fields::put(std::string_view field, const hash_value& x) {
  auto was_absent = expired_ > 0 && !size_of(field);
  auto is_new = needs_hash_envelope(x) ? rows_.put(field, encode(x))
                                       : rows_.put(field, x.bytes);
  expired_ -= was_absent && !is_new ? 1 : 0;
  return is_new || was_absent;
}

void hash_fields::set_expiry(std::string_view field, const hash_value& x) {
  rows_.replace(field, encode(x));
}

void hash_fields::update(std::string_view field, std::string_view value) {
  auto old = rows_.head().field_expiry_ms != 0 ? find_with_expiry(field)
                                               : std::nullopt;
  put(field, hash_value{value, old ? old->expires_at_ms : 0});
}

bool hash_fields::erase(std::string_view field) {
  return (expired_ == 0 || size_of(field)) && rows_.erase(field);
}

collection_items hash_fields::all() {
  auto result = rows_.all();
  decode_hash_values(rows_, result, 0);
  return result;
}

collection_items hash_fields::sample(size_t count, uint64_t random) {
  auto result = rows_.sample(std::min(count, size()), random);
  decode_hash_values(rows_, result, 0);
  return result;
}

uint64_t hash_fields::page(uint64_t cursor, size_t count,
                           collection_items& out) {
  auto first = out.size();
  auto next = rows_.page(cursor, count, out);
  decode_hash_values(rows_, out, first);
  return next;
}

bool expire_fields(database& db, std::string_view key, const key_head& head) {
  const auto& context = db.context();
  hash_fields fields{db, head};
  auto& rows = fields.rows_;
  if (!context.logs_expiry)
    return fields.size() > 0;
  if (fields.size() == 0) {
    db.remove(key, head);
    return false;
  }
  // A command leaves a backlog to the sweeper, and logs only what is new.
  auto count
    = std::max(context.fields_to_sweep,
               head.has_expired_fields ? 0 : packed_elements::max_count);
  if (count == 0
      && fields.expired_
           == rows.expiries.count_until(head, head.field_expiry_ms))
    return true;
  constexpr size_t max_bytes = 4 << 20;
  auto max_read = db.reads().bytes + max_bytes;
  auto held = db.reads().held;
  auto max_reply_bytes = std::exchange(db.reads().max_reply_bytes, SIZE_MAX);
  for (const auto& field :
       rows.expiries.fields_until(head, context.now_ms, count))
    if (db.reads().bytes < max_read)
      rows.erase(field);
  auto next = rows.pack_and_finish();
  db.reads().held = held;
  db.reads().max_reply_bytes = max_reply_bytes;
  next.has_expired_fields
    = next.field_expiry_ms != 0 && next.field_expiry_ms <= context.now_ms;
  if (next.has_expired_fields)
    next.field_expiry_ms = context.now_ms;
  db.store(key, std::move(next), head);
  return true;
}

} // namespace covey::core
