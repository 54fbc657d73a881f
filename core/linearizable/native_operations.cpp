#include "covey/core/linearizable/native_operations.hpp"

#include "covey/core/base/text.hpp"
#include "covey/core/linearizable/rows/collection_parts.hpp"
#include "covey/core/linearizable/rows/hash_fields.hpp"
#include "covey/core/linearizable/rows/patch_rows.hpp"
#include "covey/core/linearizable/rows/string_pieces.hpp"

#include <algorithm>

namespace covey::core {

namespace {

step_result state_of_head(database& db, key_head head) {
  return {head.kind == value_kind::string ? pack_string(std::move(head.value))
                                          : pack_collection(db, head),
          head.version, head.expires_at_ms};
}

step_result read_key(database& db, const std::string& key) {
  auto head = find_with_value(db, key);
  return head ? state_of_head(db, std::move(*head)) : step_result{};
}

step_result read_field(database& db, const key_step& x) {
  auto head = db.find(x.key);
  if (!head)
    return {};
  step_result result{std::string{}, head->version, head->expires_at_ms};
  std::string stored;
  collection_items items;
  if (head->kind == value_kind::hash) {
    hash_fields fields{db, head};
    if (auto found = fields.find_with_expiry(x.value))
      items.emplace_back(x.value, stored = encode(*found));
  }
  if (head->kind != value_kind::string)
    result.value = encode_items(items, head->kind);
  return result;
}

bool condition_holds(database& db, const key_condition& x) {
  switch (x.what) {
    case key_condition::kind::exists:
      return db.find(x.key).has_value();
    case key_condition::kind::has_version:
      return db.find(x.key).value_or(key_head{}).version == x.version;
    case key_condition::kind::has_value:
      return read_key(db, x.key).value == x.value;
  }
  db.fail(operation_status::invalid, "a condition has an unknown type");
  return false;
}

step_result put_key(database& db, key_step& x) {
  auto expires_at_ms = x.expires_at_ms != 0 ? x.expires_at_ms
                       : x.ttl_ms != 0 ? db.context().latest_ms() + x.ttl_ms
                                       : db.default_expiry_ms();
  store_packed(db, x.key, std::move(x.value), expires_at_ms);
  return {std::nullopt, {db.context().era, db.totals().counter}, expires_at_ms};
}

void increment_key(database& db, const key_step& x) {
  auto fail = [&db](const std::string& why) {
    db.fail(operation_status::invalid, "an increment failed: " + why);
  };
  auto old = find_with_value(db, x.key);
  if (old && old->kind != value_kind::string)
    return fail("Operation against a key holding the wrong kind of value");
  auto number = old ? to_integer(old->value) : 0;
  if (!number)
    return fail("value is not an integer or out of range");
  int64_t sum = 0;
  if (__builtin_add_overflow(*number, x.amount, &sum))
    return fail("increment or decrement would overflow");
  key_head next;
  next.value = std::to_string(sum);
  if (!old || next.value.size() > old->value.size())
    db.admit_value(next.value.size());
  next.expires_at_ms = old ? old->expires_at_ms : db.default_expiry_ms();
  db.store(x.key, std::move(next), old);
}

step_result run_step(database& db, key_step& x) {
  switch (x.what) {
    case key_step::kind::get:
      return read_key(db, x.key);
    case key_step::kind::get_field:
      return read_field(db, x);
    case key_step::kind::put:
    case key_step::kind::load:
      return put_key(db, x);
    case key_step::kind::restore:
      restore_key(db, {x.key, std::move(x.value), x.expires_at_ms, false, {}});
      return {};
    case key_step::kind::remove:
      if (auto head = db.find(x.key))
        db.remove(x.key, *head);
      return {};
    case key_step::kind::increment:
      increment_key(db, x);
      return read_key(db, x.key);
  }
  db.fail(operation_status::invalid, "a step has an unknown type");
  return {};
}

/// Exists while a collection is being restored, and holds its origin. It lies
/// beyond the last bucket, so it is deleted with the elements.
std::string unfinished_row(database& db, const key_head& head) {
  return row_key::numbered(
    row_key::elements(db.totals().generation, head.collection), UINT64_MAX);
}

void restore_part(database& db, const restore_request& x,
                  const std::optional<key_head>& old) {
  auto kind = kind_of(x.value);
  auto items = decode_items(x.value, kind);
  if (kind == value_kind::string || !items)
    return db.fail(operation_status::invalid, "the part is not a collection");
  auto origin = old ? db.get_row(unfinished_row(db, *old)) : std::nullopt;
  if (old && !origin)
    return;
  auto continues = old && old->kind == kind && origin == x.origin;
  if (items->empty()) {
    if (continues)
      db.put_row(unfinished_row(db, *old), std::nullopt);
    return;
  }
  auto head = continues ? *old : db.new_collection(kind);
  add_part(db, head, *items);
  head.expires_at_ms = x.expires_at_ms;
  if (!continues)
    db.put_row(unfinished_row(db, head), x.origin);
  db.store(x.key, std::move(head), old);
}

void restore_patch(database& db, const restore_request& x,
                   const collection_patch& patch,
                   const std::optional<key_head>& old) {
  if (!old || old->kind != patch.kind)
    return db.fail(operation_status::invalid,
                   "the key is not the collection that the patch changes");
  auto head = *old;
  apply_patch(db, head, patch);
  head.expires_at_ms = x.expires_at_ms;
  db.store(x.key, std::move(head), old);
}

} // namespace

transaction_result run_transaction(database& db, transaction x) {
  transaction_result result;
  result.applied = std::all_of(x.conditions.begin(), x.conditions.end(),
                               [&](const key_condition& condition) {
                                 return condition_holds(db, condition);
                               });
  if (x.is_bulk_load()) {
    for (auto& step : x.steps)
      run_step(db, step);
    return result;
  }
  for (auto& step : x.steps) {
    result.steps.push_back(result.applied || step.what == key_step::kind::get
                             ? run_step(db, step)
                             : step_result{});
    // The elements of a collection have been counted as they were read.
    if (const auto& value = result.steps.back().value;
        value && kind_of(*value) == value_kind::string)
      hold_element(db, value->size());
  }
  return result;
}

void restore_key(database& db, restore_request x) {
  db.notes().is_background = true;
  auto old = db.find(x.key);
  if (x.standby && x.standby->token != db.context().standby)
    return db.fail(operation_status::read_only,
                   "the keyspace was promoted, or has another follower");
  if (x.standby && x.standby->deletes) {
    if (old)
      db.remove(x.key, *old);
    return;
  }
  if (auto patch
      = x.is_part && x.standby ? decode_patch(x.value) : std::nullopt)
    restore_patch(db, x, *patch, old);
  else if (x.is_part)
    restore_part(db, x, old);
  else if (!old || x.standby)
    store_packed(db, x.key, std::move(x.value), x.expires_at_ms);
}

} // namespace covey::core
