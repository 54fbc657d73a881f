#include "covey/core/dynamodb/gateway/courier.hpp"

#include "covey/core/base/hash.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

namespace {

constexpr uint64_t starts_lifetime_ms = 200;
/// Of the conflicts and schema changes between two deliveries of a trip.
constexpr uint32_t max_setbacks = 100;
constexpr uint64_t max_check_pause_ms = 200;

/// False for an entry of a deleted index.
bool is_wanted(const table_schema& schema, const delivery& x) {
  return x.is_for_stream()
         || (!schema.is_deleted
             && schema.find_index(part_of_key(x.key)) != nullptr);
}

} // namespace

struct courier::trip {
  table_ptr table;
  std::string key;
  std::function<void()> done;
  failure_handler on_failure;
  /// Not empty: only the deliveries of one item, up to this key.
  std::string last{};

  uint32_t setbacks = 0;
};

struct courier::partition_flush {
  table_ptr table;
  std::string key;
  std::function<void(std::string)> done;
  failure_handler on_failure;
  uint64_t until_ms = 0;
  std::string next{};
  uint64_t pause_ms = 1;
};

void courier::notify(const table_ptr& table, std::string_view key) {
  if (auto now_ms = data_.monotonic_ms();
      partition_starts_.empty()
      || now_ms >= starts_read_ms_ + starts_lifetime_ms) {
    partition_starts_ = data_.partition_starts();
    starts_read_ms_ = now_ms;
  }
  auto after
    = std::upper_bound(partition_starts_.begin(), partition_starts_.end(), key);
  if (after == partition_starts_.begin())
    return;
  auto [queue, is_new]
    = queues_.try_emplace({table->schema.id, *std::prev(after)}, false);
  if (!is_new) {
    queue->second = true;
    return;
  }
  std::string group{group_of_key(key)};
  auto on_empty = [this, table, group, queue = queue] {
    auto has_news = queue->second;
    queues_.erase(queue);
    if (has_news)
      notify(table, group);
  };
  auto on_failure = [this, queue = queue](const request_failure&) {
    ++failures_;
    queues_.erase(queue);
  };
  take(std::make_shared<trip>(trip{table, group, on_empty, on_failure}));
}

void courier::flush_item(const table_ptr& table, std::string_view key,
                         std::function<void()> done,
                         failure_handler on_failure) {
  auto prefix = deliveries_prefix(key);
  take(std::make_shared<trip>(trip{table, prefix, std::move(done),
                                   std::move(on_failure),
                                   row_key::numbered(prefix, UINT64_MAX)}));
}

void courier::take(const std::shared_ptr<trip>& x) {
  auto call = begin_call(call_kind::take_deliveries, x->key, x->table.get());
  arguments_of(call).u64(holder_);
  arguments_of(call).bytes(x->last);
  tables_.run({std::move(call)}, {x->table}, false, {},
              with_reply(
                [this, x](byte_reader taken) {
                  deliver(x, taken);
                },
                [this, x](const request_failure& failure) {
                  recover(x, failure);
                }));
}

void courier::deliver(const std::shared_ptr<trip>& x, byte_reader taken) {
  auto is_complete = taken.u8() != 0;
  if (taken.remaining() == 0)
    return x->done();
  const auto& schema = x->table->schema;
  std::vector<store_call> calls;
  uint64_t count = 0;
  std::string_view key;
  for (; taken.remaining() > 0; ++count) {
    key = taken.bytes();
    auto value = taken.bytes();
    calls.push_back(begin_call(call_kind::settle_delivery, std::string{key}));
    arguments_of(calls.back()).u64(hash64(value));
    auto what = decode_delivery(value);
    if (!is_wanted(schema, what))
      continue;
    // A full disk must not keep a stream from closing, or a table from going.
    auto is_forced
      = what.is_for_stream()
        && (!schema.stream || schema.stream->part != part_of_key(what.key));
    std::string redirected;
    if (what.is_for_stream()
        && part_of_key(what.key) <= x->table->last_rewound_part) {
      if (!schema.stream)
        continue;
      what.key = counter_key({schema.id, schema.stream->part,
                              shard_of_item(key, schema.stream->shards)});
      value = redirected = encode(what);
    }
    calls.push_back(
      begin_call(call_kind::deliver, std::move(what.key), x->table.get()));
    arguments_of(calls.back()).u8(is_forced ? 1 : 0);
    arguments_of(calls.back()).raw(value);
  }
  // Later writes of a busy item must not extend the wait.
  if (!x->last.empty() && is_complete)
    x->last = key;
  auto on_delivered = [this, x, count, is_complete](byte_reader) {
    delivered_ += count;
    x->setbacks = 0;
    if (is_complete && !x->last.empty())
      return x->done();
    take(x);
  };
  tables_.run(
    std::move(calls), {x->table}, true, {},
    with_reply(on_delivered, [this, x](const request_failure& failure) {
      recover(x, failure);
    }));
}

void courier::recover(const std::shared_ptr<trip>& x,
                      const request_failure& failure) {
  if (failure.code != errc::procedure_refused || ++x->setbacks > max_setbacks)
    return x->on_failure(failure);
  if (is_refusal(failure, refusal::cancelled))
    return take(x);
  tables_.load(
    x->table->schema.id, 0,
    [this, x](const table_ptr& table) {
      if (!table)
        return x->done();
      x->table = table;
      take(x);
    },
    x->on_failure);
}

void courier::flush_partition(const table_ptr& table, std::string key,
                              std::function<void(std::string)> done,
                              failure_handler on_failure) {
  check(std::make_shared<partition_flush>(partition_flush{
    table, std::move(key), std::move(done), std::move(on_failure)}));
}

void courier::check(const std::shared_ptr<partition_flush>& x) {
  auto call = begin_call(call_kind::check_deliveries, x->key);
  arguments_of(call).u32(x->table->schema.id);
  arguments_of(call).u64(x->until_ms);
  auto on_reply = [this, x](byte_reader reply) {
    x->until_ms = reply.u64();
    auto is_pending = reply.u8() != 0;
    // The time says nothing about a range that a merge has added since.
    if (auto next = reply.bytes();
        x->next.empty() || (!next.empty() && next < x->next))
      x->next = next;
    if (!is_pending)
      return x->done(x->next);

    notify(x->table, x->key);
    x->pause_ms = std::min(2 * x->pause_ms, max_check_pause_ms);
    data_.after(x->pause_ms, [this, x] {
      check(x);
    });
  };
  send_call(data_, std::move(call), false, with_reply(on_reply, x->on_failure));
}

} // namespace covey::core::dynamodb
