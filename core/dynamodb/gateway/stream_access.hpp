// Reads the records of streams.

#pragma once

#include "covey/core/dynamodb/gateway/exchange.hpp"
#include "covey/core/dynamodb/rows/item_requests.hpp"

namespace covey::core::dynamodb {

struct shard_read {
  shard_address shard;
  /// The sequence number before the first record that is wanted.
  uint64_t after = 0;
  /// Of the records. With 0, only the end of the shard is read.
  uint32_t limit = 0;
  /// A nearby replica may serve it, and may lack the newest records.
  bool may_be_stale = false;
};

struct shard_slice {
  /// The sequence number of the shard's newest record, or 0. It is less than
  /// `shard_read::after` only if the leader says so.
  uint64_t last = 0;
  /// The latest time of any record up to `last`, or 0 if it is unknown.
  uint64_t latest_ms = 0;
  /// The oldest retained records after `shard_read::after`, without a gap among
  /// them, up to the limit or about 1 MB. They may go beyond `last`.
  std::vector<stream_record> records{};

  /// The sequence number before the first of the `records`, or else `last`. If
  /// it exceeds `shard_read::after`, the records between have been trimmed.
  uint64_t start() const {
    return records.empty() ? last : records.front().sequence - 1;
  }
};

// These need no `with_tables`. A failure ends the exchange.

/// Takes one call, unless a split has parted the records from the shard's end.
void read_shard(api_exchange& x, const shard_read& read,
                std::function<void(const shard_slice&)> done);

/// Finds the sequence number before the shard's first record whose time is
/// `time_ms` or later, or its last one if there is no such record yet. Fails if
/// such a record has been trimmed.
void find_time_in_shard(api_exchange& x, const shard_address& shard,
                        uint64_t time_ms, std::function<void(uint64_t)> done);

/// Passes false only if every write of the table that was acknowledged before
/// the call has its record in a shard. Pending index entries also count.
void has_pending_records(api_exchange& x, uint32_t table,
                         const std::function<void(bool)>& done);

api_error trimmed_data_error();

} // namespace covey::core::dynamodb
