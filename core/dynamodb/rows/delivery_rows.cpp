#include "covey/core/dynamodb/rows/delivery_rows.hpp"

#include "covey/core/base/hash.hpp"

namespace covey::core::dynamodb {

namespace {

constexpr size_t max_taken_deliveries = 500;
constexpr size_t max_taken_bytes = 2 << 20;
constexpr size_t max_record_page_bytes = 1 << 20;
/// A shard asks to be trimmed whenever it has grown by this much.
constexpr uint64_t trim_step_bytes = 1 << 20;
/// Records expire at multiples of this. If they expired one by one, the oldest
/// record of a busy shard would be gone before a TRIM_HORIZON iterator is used.
constexpr uint64_t record_expiry_step_ms = 60'000;
/// Writes are throttled while both of these are exceeded.
constexpr uint64_t max_lag_ms = 10'000;
constexpr uint64_t max_unthrottled_deliveries = 10'000;

work_mark delivery_mark(uint32_t table, uint64_t due_ms) {
  return {work_mark::kind::delivery, table, due_ms};
}

/// Describes the last record of a shard.
struct shard_counter {
  uint64_t sequence = 0;
  uint64_t position = 0;
  /// Release 0.4 does not store it.
  uint64_t end_offset = 0;
  /// The latest time of any record. Release 0.5 does not store it.
  uint64_t latest_ms = 0;
};

shard_counter counter_of(database& db, std::string_view key) {
  auto value = value_of_key(db, key);
  byte_reader in{value};
  return {in.varint(), in.varint(), in.varint(), in.varint()};
}

void append_record(leader_call& call, const delivery& x) {
  auto [sequence, position, offset, latest_ms] = counter_of(call.db, x.key);
  // A split may have begun at the key of a record that was never committed.
  auto key = stream_record_key(x.key, ++position);
  if (!call.serves(key)) {
    for (auto step = uint64_t{1} << 62; step > 0; step /= 2)
      if (position + step <= INT64_MAX
          && !call.serves(stream_record_key(x.key, position + step)))
        position += step;
    key = stream_record_key(x.key, ++position);
  }
  std::string record;
  byte_writer{record}.varint(++sequence);
  auto counter = record;
  record += x.value;
  byte_writer{record}.varint(latest_ms);
  if (latest_ms == 0 && sequence > 1)
    latest_ms = call.now_ms();
  auto end_offset = offset + key.size() + record.size();
  if (end_offset / trim_step_bytes != offset / trim_step_bytes)
    call.notes.grown_streams.insert(table_of_key(x.key));
  byte_writer{counter}.varint(position);
  byte_writer{counter}.varint(end_offset);
  byte_writer{counter}.varint(std::max(latest_ms, time_of_record(record)));
  auto kept_until_ms = call.db.context().latest_ms() + stream_retention_ms;
  store_key(
    call.db, with_end_offset(std::move(key), end_offset), std::move(record),
    (kept_until_ms / record_expiry_step_ms + 1) * record_expiry_step_ms);
  store_key(call.db, x.key, std::move(counter));
}

/// Appends up to `limit` records that follow the sequence number `after` to
/// `out`. Returns the rest of the range.
key_span scan_records(database& db, key_span keys, uint64_t after,
                      uint64_t limit, std::string& out) {
  return scan_slice(db, std::move(keys), false,
                    [&](std::string_view, std::string_view value) {
                      if (byte_reader{value}.varint() <= after)
                        return true;
                      byte_writer{out}.bytes(value);
                      return --limit > 0 && out.size() < max_record_page_bytes;
                    });
}

void apply(leader_call& call, delivery x) {
  if (x.is_for_stream())
    append_record(call, x);
  else if (x.what == delivery::kind::put_entry)
    store_key(call.db, x.key, std::move(x.value));
  else
    remove_key(call.db, x.key);
}

/// Adds pending deliveries to the reply of `take_deliveries`.
class delivery_batch {
public:
  explicit delivery_batch(leader_call& call) : call_(call) {
    call_.out().u8(1);
  }

  /// Adds those of `last`'s item up to `last`, which the batch does not have.
  void add_through(std::string_view last) {
    std::string prefix{prefix_of_delivery(last)};
    auto& from = next_.try_emplace(prefix, prefix).first->second;
    if (is_full())
      return;
    scan_stored(call_.db, {from, std::string{last} + '\0'}, false,
                [&](std::string_view key, std::string_view value) {
                  call_.out().bytes(key);
                  call_.out().bytes(value);
                  from = std::string{key} + '\0';
                  ++count_;
                  return !is_full();
                });
    call_.reply.front() = is_full() ? 0 : 1;
  }

private:
  bool is_full() const {
    return count_ >= max_taken_deliveries
           || call_.reply.size() >= max_taken_bytes;
  }

  leader_call& call_;
  /// For each item: where its next delivery would be.
  std::map<std::string, std::string> next_;
  size_t count_ = 0;
};

} // namespace

bool item_outbox::has_pending() {
  if (prefix_.empty()) {
    prefix_ = deliveries_prefix(item_);
    scan_stored(call_.db, keys_with_prefix(prefix_), true,
                [this](std::string_view key, std::string_view) {
                  last_ = byte_reader{key.substr(prefix_.size())}.u64();
                  return false;
                });
  }
  return last_ != 0;
}

bool item_outbox::is_lagging() const {
  const auto& table = *call_.table;
  return last_ != 0 && table.oldest_delivery_ms != 0
         && table.oldest_delivery_ms + max_lag_ms < call_.now_ms()
         && table.added_deliveries > max_unthrottled_deliveries;
}

void item_outbox::send(delivery x, bool is_local) {
  // A transaction that locked a shard's counter would hold up all others.
  auto would_lock_shard
    = x.is_for_stream() && call_.db.notes().locks.is_collecting();
  if (is_local
      || (!has_pending() && call_.serves(x.key) && !call_.is_locked(x.key)
          && !would_lock_shard))
    return apply(call_, std::move(x));
  ++call_.table->added_deliveries;
  store_key(call_.db, row_key::numbered(prefix_, ++last_), encode(x),
            delivery_mark(call_.table->schema.id, call_.now_ms()).pack());
}

void take_deliveries(leader_call& call) {
  auto holder = call.in.u64();
  delivery_batch batch{call};
  if (auto last = call.in.bytes(); !last.empty())
    return batch.add_through(last);
  auto& table = *call.table;
  if (!table.courier.take(holder, call.now_ms()))
    return;
  auto id = table.schema.id;
  std::vector<std::string> keys;
  table.oldest_delivery_ms = 0;
  scan_work(call.db, delivery_mark(id, 0).pack(),
            delivery_mark(id, work_mark::max_ms).pack(),
            [&](work_mark mark, std::string_view key) {
              if (table_of_key(key) != id)
                return true;
              if (keys.empty())
                table.oldest_delivery_ms = mark.due_ms;
              keys.emplace_back(key);
              return keys.size() < max_taken_deliveries;
            });
  for (const auto& key : keys)
    batch.add_through(key);
  if (keys.empty()) {
    table.added_deliveries = 0;
    table.courier.release();
  }
}

void settle_delivery(leader_call& call) {
  auto head = call.db.find(call.key);
  auto is_first = true;
  scan_stored(
    call.db, {std::string{prefix_of_delivery(call.key)}, std::string{call.key}},
    false, [&](std::string_view, std::string_view) {
      return is_first = false;
    });
  if (!head || !is_first || hash64(head->value) != call.in.u64())
    return call.refuse(refusal::cancelled);
  call.db.remove(call.key, *head);
}

void deliver(leader_call& call) {
  auto is_forced = call.in.u8() != 0;
  auto x = decode_delivery(call.in.raw(call.in.remaining()));
  // A quota does not apply, because the item's write has been accepted.
  if (!is_forced && call.db.context().disk_full
      && (x.what == delivery::kind::put_entry
          || x.what == delivery::kind::append))
    call.db.admit_value(0);
  apply(call, std::move(x));
}

void check_deliveries(leader_call& call) {
  auto table = call.in.u32();
  auto until_ms = call.in.u64();
  if (take_extension(call.in) && !call.db.notes().locks.admits_count())
    return call.db.fail(operation_status::locked, {});
  auto first = delivery_mark(table, 0).pack();
  if (until_ms == 0) {
    auto generation = call.db.totals().generation;
    call.db.changes().scan_backwards(
      row_key::expiry(generation, first, {}),
      row_key::expiry(generation, first + work_mark::max_ms + 1, {}),
      [&](std::string_view row, std::string_view) {
        until_ms
          = byte_reader{row.substr(row_key::kind_prefix_bytes)}.u64() - first;
        return false;
      });
  }
  // A scan that has given up among the marks of moved keys proves nothing.
  auto is_pending = false;
  auto is_complete = scan_work(call.db, first, first + until_ms,
                               [&](work_mark, std::string_view key) {
                                 is_pending = table_of_key(key) == table;
                                 return !is_pending;
                               });
  call.out().u64(until_ms);
  call.out().u8(is_pending || !is_complete ? 1 : 0);
  call.out().bytes(next_partition(call.db, keys_of_part(table, 0)));
}

void read_counter(leader_call& call) {
  auto counter = counter_of(call.db, call.key);
  call.out().varint(counter.sequence);
  call.out().varint(counter.end_offset);
  call.out().varint(counter.latest_ms);
  if (call.in.remaining() == 0)
    return;
  auto after = call.in.varint();
  auto limit = call.in.varint();
  if (after >= counter.sequence || limit == 0)
    return;
  // A record's position is never less than its sequence number.
  if (auto first = stream_record_key(call.key, after + 1); call.serves(first))
    scan_records(call.db, {std::move(first), std::string{call.key}}, after,
                 limit, call.reply);
}

void close_shard(leader_call& call) {
  if (auto counter = value_of_key(call.db, call.key); !counter.empty())
    store_key(call.db, call.key, std::move(counter),
              call.db.context().latest_ms() + 2 * stream_retention_ms);
}

void read_records(leader_call& call) {
  key_span keys{std::string{call.key}, std::string{call.in.bytes()}};
  auto after = call.in.varint();
  auto limit = call.in.varint();
  std::string records;
  auto rest = scan_records(call.db, std::move(keys), after, limit, records);
  call.out().bytes(rest.empty() ? std::string{} : rest.first);
  call.out().raw(records);
}

void find_stale_records(leader_call& call) {
  key_span keys{std::string{call.key}, std::string{call.in.bytes()}};
  auto min_offset = call.in.varint();
  auto min_time_ms = call.in.varint();
  std::string last;
  size_t count = 0;
  auto is_stale = true;
  auto rest = scan_slice(call.db, std::move(keys), false,
                         [&](std::string_view key, std::string_view value) {
                           is_stale = end_offset_of(key) < min_offset
                                      || time_of_record(value) < min_time_ms;
                           if (is_stale)
                             last = key;
                           return is_stale && ++count < max_purged_keys;
                         });
  call.out().varint(count);
  call.out().bytes(last);
  call.out().bytes(!is_stale || rest.empty() ? std::string{} : rest.first);
}

} // namespace covey::core::dynamodb
