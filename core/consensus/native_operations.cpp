#include "covey/core/consensus/native_operations.hpp"

#include "covey/core/types/row_collection.hpp"
#include "covey/core/types/row_commands.hpp"

#include <algorithm>

namespace covey::core {

namespace {

step_result state_of_head(database& db, key_head head) {
  return {head.kind == value_kind::string ? std::move(head.value)
                                          : pack_collection(db, head),
          head.version, head.expires_at_ms};
}

step_result read_key(database& db, const std::string& key) {
  auto head = db.find(key);
  return head ? state_of_head(db, std::move(*head)) : step_result{};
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
                       : x.ttl_ms != 0      ? db.context().now_ms + x.ttl_ms
                                            : db.default_expiry_ms();
  auto kind = kind_of(x.value);
  auto items
    = kind != value_kind::string ? decode_items(x.value, kind) : std::nullopt;
  if (items && !items->empty())
    store_collection(db, x.key, kind, *items, expires_at_ms);
  else
    on_rows::store_string(db, x.key, std::move(x.value), expires_at_ms);
  return {std::nullopt, {db.context().era, db.totals().counter}, expires_at_ms};
}

step_result run_step(database& db, key_step& x) {
  switch (x.what) {
    case key_step::kind::get:
      return read_key(db, x.key);
    case key_step::kind::put:
      return put_key(db, x);
    case key_step::kind::remove:
      if (auto head = db.find(x.key))
        db.remove(x.key, *head);
      return {};
    case key_step::kind::increment:
      if (auto sum = on_rows::run_value_command(
            db, {"incrby", x.key, std::to_string(x.amount)});
          sum.is_error())
        db.fail(operation_status::invalid,
                "an increment failed:" + sum.text.substr(sum.text.find(' ')));
      return read_key(db, x.key);
  }
  db.fail(operation_status::invalid, "a step has an unknown type");
  return {};
}

/// Collects the heads of one page.
class page_builder {
public:
  page_builder(database& db, const page_request& request)
    : db_(db), request_(request) {}

  /// Returns false once the page is full.
  bool visit(std::string_view row, std::string_view value) {
    auto slot = byte_reader{row.substr(row_key::kind_prefix_bytes)}.u16();
    auto key = row.substr(row_key::kind_prefix_bytes + 2);
    auto factor = slot == last_slot ? 2U : 1U;
    if (rows_ > 0
        && (bytes_ >= factor * request_.max_bytes
            || rows_ >= factor * max_rows)) {
      is_full = true;
      if (slot != last_slot)
        last_key.clear();
      last_slot = slot;
      return false;
    }
    ++rows_;
    last_slot = slot;
    last_key = key;
    auto head = decode_head(value);
    if (!head)
      db_.fail_damaged();
    else if (key.substr(0, request_.prefix.size()) == request_.prefix)
      add(key, std::move(*head));
    return true;
  }

  std::vector<std::pair<std::string, key_head>> heads;
  bool is_full = false;
  uint32_t last_slot = 0;
  std::string last_key;

private:
  static constexpr size_t max_rows = 2048;

  void add(std::string_view key, key_head head) {
    if (request_.types_only)
      head.value.clear();
    else
      rows_ += head.size;
    bytes_ += key.size() + head.value.size();
    heads.emplace_back(key, std::move(head));
  }

  database& db_;
  const page_request& request_;
  size_t rows_ = 0;
  size_t bytes_ = 0;
};

} // namespace

transaction_result run_transaction(database& db, transaction x) {
  transaction_result result;
  result.applied = std::all_of(x.conditions.begin(), x.conditions.end(),
                               [&](const key_condition& condition) {
                                 return condition_holds(db, condition);
                               });
  for (auto& step : x.steps)
    result.steps.push_back(result.applied || step.what == key_step::kind::get
                             ? run_step(db, step)
                             : step_result{});
  return result;
}

page_result read_page(database& db, const page_request& x) {
  auto generation = db.totals().generation;
  auto end_slot = std::min(x.last_slot + 1, db.context().end_slot);
  page_builder page{db, x};
  db.scan_rows(row_key::head(generation, x.slot, x.after_key + '\0'),
               row_key::head(generation, end_slot, {}),
               [&](std::string_view row, std::string_view value) {
                 return page.visit(row, value);
               });
  page_result result;
  result.next_slot = page.is_full ? page.last_slot : end_slot;
  result.next_after_key = page.is_full ? page.last_key : std::string{};
  for (auto& [key, head] : page.heads) {
    // The delete is logged, so that a slower clock cannot bring the key back.
    if (db.has_expired(head))
      db.remove(key, head);
    else if (x.types_only && head.kind != value_kind::string)
      result.entries.push_back({key, {encode_items({}, head.kind), {}, 0}});
    else
      result.entries.emplace_back(key, state_of_head(db, std::move(head)));
  }
  return result;
}

} // namespace covey::core
