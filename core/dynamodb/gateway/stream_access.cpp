#include "covey/core/dynamodb/gateway/stream_access.hpp"

#include "covey/core/dynamodb/gateway/exchange_calls.hpp"
#include "covey/core/dynamodb/rows/key_layout.hpp"

namespace covey::core::dynamodb {

namespace {

using slice_handler = std::function<void(const shard_slice&)>;

/// Ends before a gap, which the next read then meets. A leader whose clock is
/// behind stores records that expire before earlier ones.
std::vector<stream_record> consecutive_records(byte_reader& in) {
  std::vector<stream_record> result;
  while (in.ok() && in.remaining() > 0) {
    auto record = decode_stream_record(in.bytes());
    if (!result.empty() && record.sequence != result.back().sequence + 1)
      break;
    result.push_back(std::move(record));
  }
  return result;
}

/// Adds the records to `end`. Only leaders are asked, because a lagging replica
/// of one partition would make its records look trimmed.
void read_records_from(api_exchange& x, std::string key, const shard_read& read,
                       const shard_slice& end, const slice_handler& done) {
  auto call = begin_call(call_kind::read_records, std::move(key));
  arguments_of(call).bytes(counter_key(read.shard));
  arguments_of(call).varint(read.after);
  arguments_of(call).varint(read.limit);
  send_call(x, std::move(call), false,
            [&x, read, end, done](byte_reader reply) {
              auto next = reply.bytes();
              auto records = consecutive_records(reply);
              if (records.empty() && !next.empty())
                return read_records_from(x, std::string{next}, read, end, done);
              done({end.last, end.latest_ms, std::move(records)});
            });
}

/// A binary search. The latest time up to a record never falls from one record
/// to the next, although their own times may.
struct time_search {
  shard_address shard;
  uint64_t time_ms = 0;
  std::function<void(uint64_t)> done;
  /// The result is between these two, or one of them.
  uint64_t low = 0;
  uint64_t high = UINT64_MAX;

  /// `slice` has the first record after `after`, if there is one.
  void narrow(uint64_t after, const shard_slice& slice) {
    auto has_record = !slice.records.empty();
    auto earlier_ms
      = has_record ? slice.records.front().latest_earlier_ms : slice.latest_ms;
    high = std::min(high, slice.last);
    if (slice.latest_ms != 0 && slice.latest_ms < time_ms)
      low = high = slice.last;
    else if (has_record
             && std::max(earlier_ms, slice.records.front().time_ms) < time_ms)
      low = slice.records.front().sequence;
    else if (slice.start() <= after)
      high = std::min(high, after);
    else if (earlier_ms == 0)
      refuse(
        "Invalid Timestamp for the shard: the times of its trimmed records "
        "are unknown, because release 0.5 stored them; use TRIM_HORIZON");
    else if (earlier_ms >= time_ms)
      throw trimmed_data_error();
    else
      low = high = slice.start();
  }
};

void search_after(api_exchange& x, uint64_t after,
                  const std::shared_ptr<time_search>& search) {
  read_shard(x, {search->shard, after, 1},
             [&x, after, search](const shard_slice& slice) {
               search->narrow(after, slice);
               if (search->low >= search->high)
                 return search->done(search->low);
               search_after(x, search->low + (search->high - search->low) / 2,
                            search);
             });
}

void check_pending_from(api_exchange& x, uint32_t table, std::string key,
                        const std::function<void(bool)>& done) {
  auto call = begin_call(call_kind::check_deliveries, std::move(key));
  arguments_of(call).u32(table);
  arguments_of(call).u64(0);
  arguments_of(call).u8(extended_reply);
  send_call(x, std::move(call), false, [&x, table, done](byte_reader reply) {
    reply.u64();
    auto is_pending = reply.u8() != 0;
    auto next = reply.bytes();
    if (is_pending || next.empty())
      return done(is_pending);
    check_pending_from(x, table, std::string{next}, done);
  });
}

} // namespace

void read_shard(api_exchange& x, const shard_read& read, slice_handler done) {
  auto call = begin_call(call_kind::read_counter, counter_key(read.shard));
  arguments_of(call).varint(read.after);
  arguments_of(call).varint(read.limit);
  call.may_be_stale = read.may_be_stale && x.parts().data.allows_stale_reads();
  auto on_reply = [&x, read, is_stale = call.may_be_stale,
                   done = std::move(done)](byte_reader reply) {
    shard_slice slice{reply.varint()};
    reply.varint();
    slice.latest_ms = reply.varint();
    slice.records = consecutive_records(reply);
    if (is_stale && slice.last < read.after)
      return read_shard(x, {read.shard, read.after, read.limit}, done);
    if (read.limit == 0 || read.after >= slice.last || !slice.records.empty())
      return done(slice);
    // A record's position is never less than its sequence number.
    read_records_from(
      x, stream_record_key(counter_key(read.shard), read.after + 1), read,
      slice, done);
  };
  send_call(x, std::move(call), false, std::move(on_reply));
}

void find_time_in_shard(api_exchange& x, const shard_address& shard,
                        uint64_t time_ms, std::function<void(uint64_t)> done) {
  search_after(x, 0,
               std::make_shared<time_search>(
                 time_search{shard, time_ms, std::move(done)}));
}

void has_pending_records(api_exchange& x, uint32_t table,
                         const std::function<void(bool)>& done) {
  check_pending_from(x, table, keys_of_part(table, 0).first, done);
}

api_error trimmed_data_error() {
  return {"TrimmedDataAccessException",
          "The operation attempted to read past the oldest stream record in a "
          "shard."};
}

} // namespace covey::core::dynamodb
