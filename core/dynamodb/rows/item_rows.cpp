#include "covey/core/dynamodb/rows/item_rows.hpp"

#include "covey/core/dynamodb/expressions/evaluation.hpp"
#include "covey/core/dynamodb/rows/delivery_rows.hpp"
#include "covey/core/dynamodb/rows/item_keys.hpp"
#include "covey/core/dynamodb/values/api_error.hpp"
#include "covey/core/dynamodb/values/number.hpp"

namespace covey::core::dynamodb {

namespace {

/// Of one call that expires items or fills an index.
constexpr size_t max_changed_items = 256;
constexpr size_t max_changed_bytes = 1 << 20;
constexpr size_t write_unit_bytes = 1024;
/// With the index entries and stream records. It bounds an entry of the log.
constexpr size_t max_transaction_effect_bytes = 16 << 20;

/// The item before or after a write. It is decoded only if that is needed.
class item_image {
public:
  item_image() = default;
  explicit item_image(const stored_item& x)
    : size_(x.size), bytes_(x.attributes) {}
  explicit item_image(item x)
    : size_(size_of(x)), bytes_(encode_attributes(x)), decoded_(std::move(x)) {}

  bool exists() const {
    return !bytes_.empty();
  }
  stored_item stored() const {
    return {size_, bytes_};
  }
  /// Empty if the item does not exist.
  const item& attributes() {
    if (!decoded_)
      decoded_ = exists() ? stored().decode() : item{};
    return *decoded_;
  }
  /// Decodes only the attributes that the condition names.
  bool meets(const expression& condition) const {
    return holds(condition, exists()
                              ? stored().decode(attribute_names_in(condition))
                              : item{});
  }
  std::optional<item> copy_if(bool is_wanted) {
    return is_wanted && exists() ? std::optional{attributes()} : std::nullopt;
  }

private:
  size_t size_ = 0;
  std::string bytes_;
  std::optional<item> decoded_;
};

struct item_change {
  std::string_view key;
  std::optional<key_head> head{};
  item_image old{};
  item_image next{};
};

item_change find_item(database& db, std::string_view key) {
  std::string_view value;
  item_change result{key, db.find(key, value)};
  if (result.head)
    result.old = item_image{decode_stored_item(value)};
  return result;
}

/// When the item expires; nothing if it never does.
std::optional<uint64_t> expiry_of(const leader_call& call, item_image& x) {
  const auto& name = call.table->schema.ttl_attribute;
  const auto* value
    = name.empty() ? nullptr : find_attribute(x.attributes(), name);
  auto seconds = value != nullptr && value->type == attribute_type::number
                   ? whole_part(value->bytes)
                   : std::nullopt;
  if (!seconds || *seconds >= work_mark::max_ms / 1000
      || *seconds * 1000 + max_ttl_age_ms < call.now_ms())
    return std::nullopt;
  // An item expires once its second has passed.
  return (*seconds + 1) * 1000;
}

uint64_t mark_of(const leader_call& call, item_image& x) {
  auto at_ms = expiry_of(call, x);
  return at_ms
           ? work_mark{work_mark::kind::expiry, call.table->schema.id, *at_ms}
               .pack()
           : 0;
}

/// Makes the mark of an unchanged item agree with the TTL setting.
void update_mark(leader_call& call, item_change& x) {
  if (auto mark = mark_of(call, x.old); x.head && x.head->expires_at_ms != mark)
    store_key(call.db, x.key, value_of_key(call.db, x.key), mark);
}

struct index_entry {
  /// Empty if the index does not have the item.
  std::string key{};
  std::string attributes{};
  size_t size = 0;

  uint32_t units() const {
    return static_cast<uint32_t>((size + write_unit_bytes - 1)
                                 / write_unit_bytes);
  }
  delivery put(uint64_t now_ms) const {
    return {delivery::kind::put_entry, key,
            encode(stored_item{size, attributes}, now_ms)};
  }
};

index_entry entry_in(const table_schema& schema, const index_schema& index,
                     item_image& x) {
  if (!x.exists() || !has_key(index.keys, x.attributes()))
    return {};
  auto key = entry_key(schema, index, x.attributes());
  if (index.projects == projection_type::all)
    return {std::move(key), std::string{x.stored().attributes},
            x.stored().size};
  auto entry = entry_of(schema, index, x.attributes());
  return {std::move(key), encode_attributes(entry), size_of(entry)};
}

/// Returns the write capacity units.
uint32_t update_index(leader_call& call, const index_schema& index,
                      item_change& x, item_outbox& outbox) {
  auto old = entry_in(call.table->schema, index, x.old);
  auto next = entry_in(call.table->schema, index, x.next);
  if (old.attributes == next.attributes)
    return 0;
  if (!old.key.empty() && old.key != next.key)
    outbox.send({delivery::kind::remove_entry, old.key}, index.is_local);
  if (!next.key.empty())
    outbox.send(next.put(call.now_ms()), index.is_local);
  return old.key == next.key ? std::max(old.units(), next.units())
                             : old.units() + next.units();
}

delivery record_of(const leader_call& call, const stream_schema& stream,
                   item_change& x, bool is_expiry) {
  using kind = stream_record::kind;
  const auto& schema = call.table->schema;
  auto has_both = stream.view == stream_view::both_images;
  stream_record record{
    0,
    is_expiry          ? kind::expiry
    : !x.next.exists() ? kind::remove
    : x.old.exists()   ? kind::modify
                       : kind::insert,
    call.now_ms(),
    key_of(schema, nullptr, (x.next.exists() ? x.next : x.old).attributes()),
    x.old.copy_if(has_both || stream.view == stream_view::old_image),
    x.next.copy_if(has_both || stream.view == stream_view::new_image)};
  return {
    x.next.exists() ? delivery::kind::append : delivery::kind::append_removal,
    counter_key({schema.id, stream.part, shard_of_item(x.key, stream.shards)}),
    encode(record)};
}

/// Stores the change with all that follows from it.
void apply_change(leader_call& call, item_change& x, bool is_expiry,
                  write_outcome& outcome) {
  const auto& schema = call.table->schema;
  item_outbox outbox{call, x.key};
  if (x.old.stored().attributes != x.next.stored().attributes) {
    if (x.next.exists()) {
      auto value = encode(x.next.stored(), call.now_ms());
      call.db.admit_value(value.size());
      call.db.store(
        x.key,
        {value_kind::string, {}, mark_of(call, x.next), std::move(value)},
        x.head);
    } else if (x.head) {
      call.db.remove(x.key, *x.head);
    }
    for (const auto& index : schema.indexes)
      if (auto units = update_index(call, index, x, outbox); units != 0)
        outcome.indexes.push_back({index.part, units});
    if (schema.stream)
      outbox.send(record_of(call, *schema.stream, x, is_expiry));
    if (x.next.exists() && outbox.is_lagging())
      call.refuse(refusal::lagging);
  }
  outcome.has_deliveries
    = (schema.stream || !schema.indexes.empty()) && outbox.has_pending();
}

item_image updated_image(const table_schema& schema, const received_write& x,
                         item_image& old) {
  if (!old.exists() && !x.write.creates_empty_item)
    return {};
  auto key = x.attributes.decode();
  const auto& before = old.exists() ? old.attributes() : key;
  auto next = apply_update(x.write.update, before);
  check_updated_item(schema, before, next);
  return item_image{std::move(next)};
}

/// Sets `change.next` if the outcome is `done`.
write_outcome evaluate(const table_schema& schema, const received_write& x,
                       item_change& change) {
  const auto& write = x.write;
  write_outcome outcome;
  outcome.bytes = change.old.stored().size;
  if (write.condition && !change.old.meets(*write.condition)) {
    outcome.what = write_outcome::kind::condition_failed;
    outcome.old = change.old.copy_if(write.returns_old_on_failure);
    return outcome;
  }
  try {
    if (write.what == item_write::kind::put)
      change.next = item_image{x.attributes};
    else if (write.what == item_write::kind::update)
      change.next = updated_image(schema, x, change.old);
    else if (write.what == item_write::kind::check)
      change.next = change.old;
  } catch (const api_error& error) {
    if (error.type != validation_error)
      throw;
    return {write_outcome::kind::invalid, error.text};
  }
  outcome.bytes = std::max(outcome.bytes, change.next.stored().size);
  outcome.old = change.old.copy_if(write.returns_old);
  outcome.next = change.next.copy_if(write.returns_new);
  return outcome;
}

/// A small request can name large items, so they count as the leader meets
/// them.
void count_in_transaction(leader_call& call, size_t item_bytes) {
  call.notes.transaction_bytes += item_bytes;
  if (call.notes.transaction_bytes > max_transaction_bytes)
    call.refuse(refusal::too_large);
}

} // namespace

void get_stored_item(leader_call& call) {
  std::string_view value;
  if (!call.db.find(call.key, value))
    return;
  call.reply = value;
  count_in_transaction(call, decode_stored_item(value).size);
}

void write_stored_item(leader_call& call) {
  auto flags = call.in.u8();
  auto mode = static_cast<write_mode>(flags & ~table_is_full);
  if (mode == write_mode::stamped) {
    call.out().u8(extended_reply);
    call.out().bytes(call.in.bytes());
    mode = write_mode::single;
  }
  auto request = read_request(call.in);
  auto change = find_item(call.db, call.key);
  auto outcome = evaluate(call.table->schema, request, change);
  if (outcome.what != write_outcome::kind::done
      && mode == write_mode::transaction)
    return call.refuse(refusal::cancelled);
  count_in_transaction(call, outcome.bytes);
  auto is_applied
    = outcome.what == write_outcome::kind::done && mode != write_mode::dry_run;
  if ((flags & table_is_full) != 0 && is_applied && change.next.exists()
      && change.next.stored().attributes.size()
           >= change.old.stored().attributes.size()
      && change.old.stored().attributes != change.next.stored().attributes)
    return call.db.fail(operation_status::over_quota,
                        std::string{over_quota_text});
  // The reply is stored for retries, which only a removal makes room for.
  if ((outcome.old || outcome.next) && mode == write_mode::single
      && (!is_applied || change.next.exists()))
    call.db.admit_value(0);
  if (is_applied)
    apply_change(call, change, false, outcome);
  if (mode == write_mode::transaction && !call.db.changes().changes().empty()
      && call.db.notes().written_bytes > max_transaction_effect_bytes)
    call.refuse(refusal::too_large);
  auto out = call.out();
  write_outcome_to(out, outcome);
}

void expire_items(leader_call& call) {
  auto id = call.table->schema.id;
  auto first = work_mark{work_mark::kind::expiry, id, 0}.pack();
  std::vector<std::string> keys;
  scan_work(call.db, first, first + call.now_ms(),
            [&](work_mark, std::string_view key) {
              if (table_of_key(key) == id && !call.is_locked(key))
                keys.emplace_back(key);
              return keys.size() < max_changed_items;
            });
  size_t expired = 0;
  size_t bytes = 0;
  for (size_t i = 0; i < keys.size() && bytes < max_changed_bytes; ++i) {
    auto change = find_item(call.db, keys[i]);
    bytes += change.old.stored().size;
    if (auto at_ms = expiry_of(call, change.old);
        at_ms && *at_ms <= call.now_ms()) {
      write_outcome unused;
      apply_change(call, change, true, unused);
      ++expired;
    } else {
      update_mark(call, change);
    }
  }
  call.out().varint(expired);
  call.out().u8(
    keys.size() == max_changed_items || bytes >= max_changed_bytes ? 1 : 0);
}

void backfill_items(leader_call& call) {
  const auto& schema = call.table->schema;
  const auto* index = schema.find_index(call.in.u32());
  std::vector<std::string> keys;
  // Each item is also written, which takes longer than reading it.
  auto limit = size_of_bulk_slice(call.db.context());
  auto max_items = std::min(limit.rows / 2, max_changed_items);
  limit.bytes = std::min(limit.bytes, max_changed_bytes);
  auto rest = scan_slice(
    call.db, {std::string{call.key}, keys_of_part(schema.id, 0).end}, false,
    [&](std::string_view key, std::string_view) {
      if (holds_item(key) && part_of_key(key) == 0)
        keys.emplace_back(key);
      return keys.size() < max_items;
    },
    limit);
  for (const auto& key : keys) {
    auto change = find_item(call.db, key);
    if (index == nullptr) {
      update_mark(call, change);
    } else if (auto entry = entry_in(schema, *index, change.old);
               !entry.key.empty()) {
      call.db.admit_value(0);
      item_outbox{call, key}.send(entry.put(call.now_ms()));
    }
  }
  call.out().bytes(rest.empty() ? std::string{} : rest.first);
}

} // namespace covey::core::dynamodb
