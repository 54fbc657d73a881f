#include "covey/core/dynamodb/gateway/stream_trimmer.hpp"

namespace covey::core::dynamodb {

namespace {

/// The pause grows with the shards, which bounds the cost of idle streams.
constexpr uint64_t min_trim_pause_ms = 2000;
constexpr uint64_t trim_pause_ms_per_shard = 20;

} // namespace

void stream_trimmer::run() {
  if (!data_.may_use(feature::stream_trimming)
      || data_.partition_starts().empty())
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
    shards_ = shards;
    run_later(shards);
  };
  auto on_failure = [this, shards](const request_failure&) {
    ++failures_;
    run_later(shards);
  };
  send_call(data_, std::move(call), false, with_reply(on_reply, on_failure));
}

void stream_trimmer::trim(uint32_t table) {
  if (!data_.may_use(feature::stream_trimming))
    return;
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

void stream_trimmer::load_table(uint32_t table, const turn_end& end_turn) {
  auto on_loaded = [this, table, end_turn](const table_ptr& record) {
    auto& pass = passes_.at(table);
    if (record) {
      pass.limits = limits_of_(*record);
      auto quota
        = quotas_ != nullptr ? quotas_->reached_quota_bytes(*record) : 0;
      pass.is_full = quota != 0;
      if (const auto& open = record->schema.stream; open && pass.is_full)
        pass.limits.max_bytes
          = std::min(pass.limits.max_bytes, quota / 2 / open->shards);
      for (const auto& stream : record->streams)
        for (uint32_t i = 0; i < stream.schema.shards; ++i)
          pass.shards.emplace_back(counter_key({table, stream.schema.part, i}),
                                   stream.closed_ms != 0);
    }
    if (pass.shards.empty())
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
    const auto& [counter, is_closed] = pass.shards.back();
    auto max_bytes = shard_limit(pass, is_closed);
    pass.min_offset = end_offset >= max_bytes ? end_offset - max_bytes + 1 : 0;
    advance(table, stream_record_key(counter, 0), end_turn);
  };
  send_call(
    data_,
    begin_call(call_kind::read_counter, passes_.at(table).shards.back().first),
    false, with_reply(on_reply, end_pass_on_failure(table, end_turn)));
}

uint64_t stream_trimmer::shard_limit(const table_pass& pass,
                                     bool is_closed) const {
  if ((lacks_room_ || pass.is_full) && is_closed)
    return 0;
  auto quota = data_.quota_bytes();
  if (!lacks_room_ || quota == 0 || shards_ == 0)
    return pass.limits.max_bytes;
  // Each delete adds a record, so deleting items would never free the quota.
  return std::min(pass.limits.max_bytes, quota / 2 / shards_);
}

void stream_trimmer::trim_slice(uint32_t table, const turn_end& end_turn) {
  const auto& pass = passes_.at(table);
  auto call = begin_call(call_kind::find_stale_records, pass.cursor);
  arguments_of(call).bytes(pass.shards.back().first);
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
  if (pass.cursor.empty())
    pass.shards.pop_back();
  if (pass.shards.empty())
    passes_.erase(table);
  else
    queue(table, pass.cursor.empty() ? &stream_trimmer::measure_shard
                                     : &stream_trimmer::trim_slice);
  end_turn();
}

} // namespace covey::core::dynamodb
