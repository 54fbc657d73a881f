// How clients name shards and the positions in them.

#pragma once

#include "covey/core/dynamodb/gateway/table_record.hpp"

namespace covey::core::dynamodb {

inline constexpr uint64_t iterator_lifetime_ms = 15ULL * 60 * 1000;

/// The IDs of a stream sort as its shards do.
std::string shard_id(const stream_history& stream, uint32_t shard);

/// Has 31 digits, and increases with `sequence`. Sequence 0 is the start of the
/// shard, before its first record.
std::string sequence_number(const stream_history& stream, uint32_t shard,
                            uint64_t sequence);
/// Nothing unless `text` is a sequence number of this shard.
std::optional<uint64_t> parse_sequence_number(const stream_history& stream,
                                              uint32_t shard,
                                              std::string_view text);

/// It is not signed: a client can put any values into it.
struct shard_iterator {
  std::string table{};
  uint32_t table_id = 0;
  /// Identifies the stream within its table.
  uint64_t stream_created_ms = 0;
  uint32_t shard = 0;
  /// The sequence before the next record. Nothing: the oldest record that is
  /// retained at the time of the read, which hides a trim before that read.
  std::optional<uint64_t> after{};
  uint64_t issued_ms = 0;
};

std::string encode(const shard_iterator& x);
/// Throws a ValidationException unless `text` is well formed and has a valid
/// table name.
shard_iterator decode_shard_iterator(std::string_view text);

} // namespace covey::core::dynamodb
