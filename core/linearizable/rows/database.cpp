#include "covey/core/linearizable/rows/database.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/linearizable/rows/data_size.hpp"
#include "covey/core/linearizable/rows/hash_fields.hpp"
#include "covey/core/linearizable/rows/remote_calls.hpp"
#include "covey/core/linearizable/rows/string_pieces.hpp"
#include "covey/core/linearizable/rows/use_table.hpp"

#include <utility>

namespace covey::core {

namespace {

/// The memory of an element or a changed row besides its bytes.
constexpr size_t row_overhead_bytes = 80;

size_t memory_of_rows(const row_count& x) {
  return x.bytes + x.rows * row_overhead_bytes;
}

std::string_view stored_name(const database& db, std::string_view key) {
  return key == private_key && db.hides_private_key ? private_key_substitute
                                                    : key;
}

void note_command(row_layer::change& head, value_kind kind,
                  std::string_view command, bool is_expiring) {
  if (kind != value_kind::string)
    head.command = is_expiring ? "hexpired" : command;
}

// Building these texts inline would slow down the checks that pass.

[[gnu::noinline]] void fail_read_limit(database& db) {
  const auto& limits = db.context().limits;
  db.fail(operation_status::too_large,
          "the operation reads more than " + std::to_string(limits.rows_read)
            + " rows or " + std::to_string(limits.bytes_read >> 20)
            + " MB and was not applied; split it, or read in ranges or with a "
              "SCAN command");
}

[[gnu::noinline]] void fail_write_limit(database& db) {
  const auto& limits = db.context().limits;
  db.fail(operation_status::too_large,
          "the operation writes more than "
            + std::to_string(limits.rows_written) + " rows or "
            + std::to_string(limits.bytes_written >> 20)
            + " MB and was not applied; split it"
            + (db.notes().locks.is_collecting() ? hash_tag_advice : ""));
}

[[gnu::noinline]] void fail_foreign_key(database& db) {
  const auto& context = db.context();
  auto may_span = context.split.may_split && !context.split.is_ordered
                  && context.features.has(feature::spanning_commands);
  db.fail(may_span ? operation_status::leaves_partition
                   : operation_status::invalid,
          "the keys are in different partitions; give them the same hash tag");
}

} // namespace

std::string reply_too_large_text(const operation_limits& limits) {
  return "the reply would be larger than "
         + std::to_string(limits.bytes_returned >> 20)
         + " MB, so the operation was not applied; request less data at a time";
}

bool hold_element(database& db, size_t bytes) {
  const auto& context = db.context();
  auto& held = db.reads().held;
  ++held.rows;
  held.bytes += bytes;
  if (held.bytes > db.reads().max_reply_bytes)
    db.fail(operation_status::too_large, reply_too_large_text(context.limits));
  else if (memory_of_rows(held) > context.limits.bytes_held)
    db.fail(operation_status::too_large,
            "the operation needs more than "
              + std::to_string(context.limits.bytes_held >> 20)
              + " MB for its elements and was not applied; request less data "
                "at a time, or raise the node's memory limit");
  else if (context.meter != nullptr)
    obey(context.meter->hold(memory_of_rows(held)), db);
  return db.status() == operation_status::ok;
}

[[gnu::noinline]] void obey(work_meter::verdict x, database& db) {
  if (x == work_meter::verdict::postpone)
    db.fail(operation_status::postponed, {});
  else if (x != work_meter::verdict::proceed)
    db.fail(operation_status::too_large, db.context().meter->explain(x));
}

void note_take(database& db, std::string_view key, std::string_view queue,
               uint64_t remaining) {
  auto& notes = db.notes();
  if (notes.waiters.empty())
    return;
  auto line = waiter_order::line_of(key, queue);
  // Blocked clients have no claim to what the same operation has added.
  auto head
    = row_key::head(db.totals().generation, db.context().slot_for(key), key);
  if (notes.waiters.length(line) > 0
      && db.changes().changes().count(row_probe{head}) == 0)
    notes.takes.push_back({line, remaining, std::string{key}});
}

bool require_pending_writes(database& db) {
  if (db.notes().hides_pending_writes)
    db.fail(operation_status::deferred, {});
  return !db.notes().hides_pending_writes;
}

uint64_t count_keys(database& db) {
  if (require_pending_writes(db) && !db.notes().locks.admits_count())
    db.fail(operation_status::locked, {});
  return db.totals().keys;
}

database::database(row_reader& rows, const partition_totals& totals,
                   const execution_context& context, leader_notes& notes)
  : layer_(rows), totals_(totals), context_(context), notes_(notes),
    first_counter_(totals.counter) {
  notes.is_key_checked = false;
}

void database::fail(operation_status status, std::string text) {
  if (status_ != operation_status::ok)
    return;
  status_ = status;
  error_ = std::move(text);
}

void database::fail_damaged() {
  fail(operation_status::storage_failed, std::string{damaged_rows_text});
}

operation_status database::status() {
  if (layer_.failed())
    fail_damaged();
  return status_;
}

bool database::count_read(size_t bytes) {
  const auto& limits = context_.limits;
  read_.bytes += bytes;
  if (++read_.rows > limits.rows_read || read_.bytes > limits.bytes_read)
    fail_read_limit(*this);
  else if (context_.meter != nullptr)
    obey(context_.meter->count(bytes), *this);
  return status_ == operation_status::ok;
}

[[gnu::flatten]] std::optional<std::string_view>
database::get_row(std::string_view key) {
  if (status_ != operation_status::ok)
    return std::nullopt;
  auto result = layer_.get(key);
  if (!result && status() != operation_status::ok)
    return std::nullopt;
  return count_read(result ? result->size() : 0) ? result : std::nullopt;
}

void database::scan_rows(std::string_view from, std::string_view to,
                         const row_visitor& visit) {
  if (status_ != operation_status::ok)
    return;
  layer_.scan(from, to, [&](std::string_view key, std::string_view value) {
    return count_read(key.size() + value.size()) && visit(key, value);
  });
  if (layer_.failed())
    fail_damaged();
}

template <class Write>
void database::change_row(std::string_view key, Write write) {
  const auto& limits = context_.limits;
  if (context_.read_only && !is_expiring_)
    fail(operation_status::read_only, "the keyspace is read-only");
  if (status_ != operation_status::ok)
    return;
  // A row that is written again is replicated only once.
  auto [row, is_new] = layer_.find_or_add(key);
  auto& stored = row->second.value;
  written_.rows += is_new ? 1 : 0;
  written_.bytes -= !is_new && stored ? stored->size() : 0;
  write(row->second);
  written_.bytes += (is_new ? key.size() : 0) + (stored ? stored->size() : 0);
  // The key may get an expiry record and a write record.
  if (context_.feed.is_on() && is_new && row_key::is_head(key))
    written_.bytes += 2 * (key.size() + max_feed_record_overhead);
  notes_.written_bytes = written_.bytes;
  if (written_.rows > limits.rows_written
      || written_.bytes > limits.bytes_written)
    fail_write_limit(*this);
  else if (auto* meter = context_.meter) {
    // `count` also returns the verdict of `hold`.
    meter->hold(memory_of_rows(written_));
    obey(meter->count(stored ? stored->size() : 0), *this);
  }
}

void database::put_row(std::string_view key, std::optional<std::string> value) {
  change_row(key, [&value](row_layer::change& row) {
    row.value = std::move(value);
  });
}

std::string database::rows_of(const key_head& head, uint8_t tag) const {
  auto result = row_key::elements(totals_.generation, head.collection);
  result += static_cast<char>(tag);
  return result;
}

void database::publish(published_message x) {
  bytes_published_ += x.channel.size() + x.payload.size() + sizeof(x);
  if (bytes_published_ > context_.limits.bytes_published)
    fail(operation_status::too_large,
         "the operation publishes more than "
           + std::to_string(context_.limits.bytes_published >> 20)
           + " MB and was not applied; split it");
  else
    events_.messages.push_back(std::move(x));
}

void database::note_change(std::string_view key, key_change::action what,
                           value_kind kind) {
  auto name = public_name(key);
  if (!name)
    return notes_.private_value.reset();
  key = *name;
  if (context_.records_changes)
    notes_.changes.add({what, kind, std::string{key}});
  auto& wakes = events_.wakes;
  if (notes_.awaited.contains(key)
      && (wakes.empty() || wakes.back().key != key))
    wakes.push_back({0, std::string{key}});
}

const std::string& database::head_key(std::string_view key) {
  auto& result = notes_.key_buffer;
  // A command usually writes the key that it has just read.
  if (notes_.is_key_checked
      && row_key::key_at(row_key::place_of_head(result)) == key)
    return result;
  result.clear();
  auto slot = context_.slot_for(key);
  auto is_served = context_.serves(slot, key);
  if (!is_served && status_ == operation_status::ok)
    notes_.has_left_range = true;
  if (!is_served)
    fail_foreign_key(*this);
  else
    row_key::assign_head(result, totals_.generation, slot, key);
  if (notes_.locks.is_in_use() && context_.obeys_locks
      && status_ == operation_status::ok
      && !notes_.locks.admits(row_key::place_of_head(result)))
    fail(operation_status::locked, {});
  notes_.is_key_checked
    = status_ == operation_status::ok && !notes_.locks.is_in_use();
  return result;
}

bool database::has_expired(const key_head& head) const {
  return context_.may_expire && head.expires_at_ms != 0
         && head.expires_at_ms <= context_.now_ms;
}

std::optional<key_head> database::find(std::string_view key) {
  std::string_view value;
  auto head = find(key, value);
  if (head)
    head->value = std::string{value};
  return head;
}

std::optional<key_head> database::find(std::string_view key,
                                       std::string_view& value) {
  key = stored_name(*this, key);
  auto row = get_row(head_key(key));
  if (notes_.size != nullptr && context_.eviction.is_on()
      && status_ == operation_status::ok) {
    if (layer_.changes().empty() && context_.may_expire
        && !notes_.hides_pending_writes)
      notes_.size->remember(notes_.key_buffer, row);
    // The time must not be later than the totals that remain if this fails.
    if (row && context_.obeys_locks && !notes_.is_background)
      notes_.uses->note(key, {first_counter_, 0, 0, totals_.keys});
  } else if (notes_.used_keys != nullptr && row && !notes_.is_background) {
    notes_.used_keys->push_back(hash64(key));
  }
  auto head = row ? decode_head(*row, value) : std::nullopt;
  if (row && !head) {
    fail_damaged();
  } else if (head && has_expired(*head)) {
    if (context_.logs_expiry)
      remove(key, *head);
    head.reset();
    value = {};
  } else if (head && head->field_expiry_ms != 0 && context_.may_expire
             && head->field_expiry_ms <= context_.now_ms) {
    head->value = value;
    is_expiring_ = true;
    auto has_fields = expire_fields(*this, key, *head);
    is_expiring_ = false;
    value = {};
    row = has_fields ? get_row(head_key(key)) : std::nullopt;
    head = row ? decode_head(*row, value) : std::nullopt;
  }
  return head;
}

write_version database::next_version() {
  // All writes of one operation share a version.
  totals_.counter = first_counter_ + 1;
  return {context_.era, totals_.counter};
}

void database::add_garbage(const std::string& prefix) {
  put_row(std::string{row_key::garbage} + prefix, "");
}

/// Removes what belongs to `old` and not to `next`.
void database::unlink(std::string_view key, const key_head& old,
                      const key_head& next) {
  if (auto due_ms = old.due_ms(); due_ms != 0 && due_ms != next.due_ms())
    put_row(row_key::expiry(totals_.generation, due_ms, key), {});
  if (old.collection == 0 || old.collection == next.collection)
    return;
  if (old.has_pieces() && old.size <= string_pieces::max_erased_bytes)
    string_pieces{*this, old}.assign({}, old.size);
  else
    add_garbage(row_key::elements(totals_.generation, old.collection));
}

void database::store_string(std::string_view key, std::string_view value,
                            uint64_t expires_at_ms) {
  std::string_view old_value;
  auto old = find(key, old_value);
  admit_value(value.size());
  key_head head;
  head.expires_at_ms = expires_at_ms;
  // Release 0.6.0 reads the functions only from the head.
  if (value.size() > string_pieces::piece_bytes
      && stored_name(*this, key) != private_key)
    value = place_string(*this, head, value, old);
  store(key, head, value, old);
}

void database::store(std::string_view key, key_head head,
                     const std::optional<key_head>& old) {
  store(key, head, head.value, old);
}

void database::store(std::string_view key, key_head& head,
                     std::string_view value,
                     const std::optional<key_head>& old) {
  key = stored_name(*this, key);
  if (key.empty())
    fail(operation_status::invalid,
         "an empty key cannot be written: use a key of at least one byte");
  if (!old && key.size() > context_.limits.key_bytes)
    fail(operation_status::key_too_large,
         std::to_string(key.size()) + " bytes, the limit is "
           + std::to_string(context_.limits.key_bytes));
  if (old)
    unlink(key, *old, head);
  else
    ++totals_.keys;
  if (auto due_ms = head.due_ms();
      due_ms != 0 && (!old || old->due_ms() != due_ms)) {
    put_row(row_key::expiry(totals_.generation, due_ms, key), "");
    notes_.next_expiry_ms = std::min(notes_.next_expiry_ms, due_ms);
  }
  head.version = next_version();
  note_change(key,
              !old           ? key_change::action::created
              : is_expiring_ ? key_change::action::fields_expired
                             : key_change::action::updated,
              head.kind);
  change_row(head_key(key), [&](row_layer::change& row) {
    encode(head, value, row.value ? *row.value : row.value.emplace());
    note_command(row, head.kind, notes_.command, is_expiring_);
  });
}

void database::remove(std::string_view key, const key_head& old,
                      bool keeps_elements) {
  key = stored_name(*this, key);
  auto what = is_expiring_       ? key_change::action::last_field_expired
              : has_expired(old) ? key_change::action::expired
                                 : key_change::action::removed;
  is_expiring_ = what != key_change::action::removed;
  key_head next;
  next.collection = keeps_elements ? old.collection : 0;
  unlink(key, old, next);
  --totals_.keys;
  note_change(key, what, old.kind);
  // After a trial, the transaction would fail its own WATCH.
  if (auto version = next_version(); !context_.is_trial)
    notes_.watches.deleted(public_name(key).value_or(key), version.counter);
  change_row(head_key(key), [&](row_layer::change& row) {
    row.value.reset();
    note_command(row, old.kind, notes_.command, is_expiring_);
  });
  is_expiring_ = false;
}

void database::clear() {
  if (!notes_.locks.drain())
    return fail(operation_status::locked, {});
  // The private key is no client's data, so it survives.
  auto was_hidden = std::exchange(hides_private_key, false);
  auto kept = context_.serves(context_.slot_for(private_key), private_key)
                ? find_with_value(*this, private_key)
                : std::nullopt;
  hides_private_key = was_hidden;
  if (totals_.keys == (kept ? 1 : 0))
    return;
  add_garbage(row_key::data(totals_.generation++));
  notes_.is_key_checked = false;
  totals_.keys = 0;
  next_version();
  notes_.watches.flushed();
  if (context_.records_changes)
    notes_.changes.add({});
  hides_private_key = false;
  if (kept && kept->kind == value_kind::string) {
    kept->collection = 0;
    store(private_key, std::move(*kept), std::nullopt);
  }
  hides_private_key = was_hidden;
}

key_head database::new_collection(value_kind kind) {
  key_head result;
  result.kind = kind;
  result.collection = ++totals_.last_collection;
  result.expires_at_ms = default_expiry_ms();
  return result;
}

void database::admit_value(size_t bytes) {
  if (bytes > context_.limits.value_bytes)
    fail(operation_status::too_large,
         "the value is too large: " + std::to_string(bytes)
           + " bytes, the limit is "
           + std::to_string(context_.limits.value_bytes)
           + " (limits.value-bytes)");
  else if (context_.disk_full)
    fail(operation_status::disk_full,
         "the disk is full on too many of the partition's replicas; delete "
         "keys, free space or add a node");
  else if (context_.over_quota != nullptr
           && (!notes_.is_draining || context_.is_far_over_quota)
           && status() == operation_status::ok) {
    ++*context_.over_quota;
    fail(operation_status::over_quota, std::string{over_quota_text});
  }
}

uint64_t database::default_expiry_ms() const {
  return context_.default_ttl_ms != 0
           ? context_.latest_ms() + context_.default_ttl_ms
           : 0;
}

command_context database::next_command_context() {
  return {context_.latest_ms(), context_.limits.value_bytes,
          context_.random + ++commands_ * 0x9e3779b97f4a7c15,
          context_.clock_doubt_ms};
}

} // namespace covey::core
