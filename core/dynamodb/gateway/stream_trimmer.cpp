#include "covey/core/dynamodb/gateway/stream_trimmer.hpp"

namespace covey::core::dynamodb {

namespace {

/// The pause grows with the shards, which bounds the cost of idle streams.
constexpr uint64_t min_trim_pause_ms = 2000;
constexpr uint64_t trim_pause_ms_per_shard = 20;
/// Otherwise deleting tables would not free a full disk for 24 hours.
constexpr uint64_t deleted_table_budget_divisor = 100;

} // namespace

void stream_trimmer::run() {
  if (data_.partition_starts().empty())
    return run_later(0);
  std::vector<uint32_t> failed;
  for (const auto& [table, pass] : passes_)
    if (pass.has_failed)
      failed.push_back(table);
  for (auto table : failed)
    trim(table);
  list_tables(stream_tables_prefix({}), 0);
}

void stream_trimmer::run_later(uint64_t shards) {
  data_.after(min_trim_pause_ms + shards * trim_pause_ms_per_shard, [this] {
    run();
  });
}

void stream_trimmer::list_tables(std::string key, uint64_t shards) {
  auto call = begin_call(call_kind::list_stream_tables, std::move(key));
  arguments_of(call).bytes(keys_with_prefix(stream_tables_prefix({})).end);
  auto on_reply = [this, shards](byte_reader reply) mutable {
    auto next = reply.bytes();
    while (reply.remaining() > 0) {
      auto table = decode_table_record(reply.bytes());
      for (const auto& stream : table.streams)
        shards += stream.schema.shards;
      trim(table.schema.id);
    }
    if (!next.empty())
      return list_tables(std::string{next}, shards);
    run_later(shards);
  };
  auto on_failure = [this, shards](const request_failure&) {
    ++failures_;
    run_later(shards);
  };
  send_call(data_, std::move(call), false, with_reply(on_reply, on_failure));
}

void stream_trimmer::trim(uint32_t table) {
  auto [i, is_new]
    = passes_.try_emplace(table, table_pass{data_.monotonic_ms()});
  if (!is_new && !i->second.has_failed)
    return;
  i->second = table_pass{i->second.started_ms};
  queue(table, &stream_trimmer::load_table);
}

uint64_t stream_trimmer::lag_ms() const {
  auto now_ms = data_.monotonic_ms();
  uint64_t result = 0;
  for (const auto& [table, pass] : passes_)
    result = std::max(result, now_ms - pass.started_ms);
  return result;
}

void stream_trimmer::queue(uint32_t table, step next) {
  steps_.add(data_.monotonic_ms(),
             [this, table, next](const turn_end& end_turn) {
               (this->*next)(table, end_turn);
             });
}

failure_handler stream_trimmer::end_pass_on_failure(uint32_t table,
                                                    const turn_end& end_turn) {
  return [this, table, end_turn](const request_failure&) {
    ++failures_;
    passes_.at(table).has_failed = true;
    end_turn();
  };
}

uint64_t stream_trimmer::budget_of(const table_record& table) const {
  if (quotas_ == nullptr)
    return UINT64_MAX;
  auto budget = quotas_->stream_budget_bytes();
  return lacks_room_ && table.schema.is_deleted
           ? budget / deleted_table_budget_divisor
           : budget;
}

std::string stream_trimmer::current_counter(uint32_t table) const {
  const auto& stream = passes_.at(table).streams.back();
  return counter_key({table, stream.schema.part, stream.shard});
}

void stream_trimmer::load_table(uint32_t table, const turn_end& end_turn) {
  auto on_loaded = [this, table, end_turn](const table_ptr& record) {
    auto& pass = passes_.at(table);
    if (record) {
      pass.limits = limits_of_(*record);
      pass.room_bytes = budget_of(*record);
      for (const auto& stream : record->streams)
        if (stream.schema.shards != 0)
          pass.streams.push_back({stream.schema});
    }
    if (pass.streams.empty())
      passes_.erase(table);
    else
      queue(table, &stream_trimmer::measure_shard);
    end_turn();
  };
  tables_.load(table, 0, on_loaded, end_pass_on_failure(table, end_turn));
}

void stream_trimmer::measure_shard(uint32_t table, const turn_end& end_turn) {
  auto on_reply = [this, table, end_turn](byte_reader reply) {
    if (reply.varint() == 0)
      return advance(table, {}, end_turn);
    auto end_offset = reply.varint();
    auto& pass = passes_.at(table);
    auto& stream = pass.streams.back();
    auto max_bytes
      = std::min(pass.limits.max_bytes, pass.room_bytes / stream.schema.shards);
    stream.kept_bytes += std::min(end_offset, max_bytes);
    pass.min_offset = end_offset >= max_bytes ? end_offset - max_bytes + 1 : 0;
    advance(table, stream_record_key(current_counter(table), 0), end_turn);
  };
  send_call(data_, begin_call(call_kind::read_counter, current_counter(table)),
            false, with_reply(on_reply, end_pass_on_failure(table, end_turn)));
}

void stream_trimmer::trim_slice(uint32_t table, const turn_end& end_turn) {
  const auto& pass = passes_.at(table);
  auto call = begin_call(call_kind::find_stale_records, pass.cursor);
  arguments_of(call).bytes(current_counter(table));
  arguments_of(call).varint(pass.min_offset);
  // Expiry enforces the longest retention, and distrusts a skewed clock.
  arguments_of(call).varint(pass.limits.retention_ms < stream_retention_ms
                              ? data_.date_ms() - pass.limits.retention_ms
                              : 0);
  auto on_failure = end_pass_on_failure(table, end_turn);
  auto on_found = [this, table, end_turn, on_failure](byte_reader found) {
    auto count = found.varint();
    auto end = std::string{found.bytes()} + '\0';
    std::string next{found.bytes()};
    if (count == 0)
      return advance(table, std::move(next), end_turn);
    // The purge may be applied although it fails.
    if (quotas_ != nullptr)
      quotas_->report_trim(table);
    auto purge = begin_call(call_kind::purge, passes_.at(table).cursor);
    arguments_of(purge).bytes(end);
    auto on_purged = [this, table, end_turn, count, next](byte_reader reply) {
      // A lock or a split may have stopped the purge early.
      if (auto rest = reply.bytes(); !rest.empty())
        return advance(table, std::string{rest}, end_turn);
      trimmed_records_ += count;
      advance(table, next, end_turn);
    };
    send_call(data_, std::move(purge), true, with_reply(on_purged, on_failure));
  };
  send_call(data_, std::move(call), false, with_reply(on_found, on_failure));
}

void stream_trimmer::advance(uint32_t table, std::string cursor,
                             const turn_end& end_turn) {
  auto& pass = passes_.at(table);
  pass.cursor = std::move(cursor);
  if (auto& stream = pass.streams.back();
      pass.cursor.empty() && ++stream.shard >= stream.schema.shards) {
    pass.room_bytes -= stream.kept_bytes;
    pass.streams.pop_back();
  }
  if (pass.streams.empty())
    passes_.erase(table);
  else
    queue(table, pass.cursor.empty() ? &stream_trimmer::measure_shard
                                     : &stream_trimmer::trim_slice);
  end_turn();
}

} // namespace covey::core::dynamodb
