// What one replica of a partition stores of each DynamoDB table.

#pragma once

#include "covey/core/base/bytes.hpp"
#include "covey/core/usage/keyspace_usage.hpp"

namespace covey::core {

/// Knows tables by their stored keys (docs/internals/format/dynamodb.md).
class table_tally {
public:
  /// All keys of tables begin with it.
  static constexpr char first_key_byte = '{';

  table_tally() = default;
  explicit table_tally(byte_reader& in);
  void write(byte_writer& out) const;
  /// The sums for each index and for the streams are stored after the rest.
  void read_parts(byte_reader& in);
  void write_parts(byte_writer& out) const;

  // Both take the user's key, and the size of its row, which is negative if the
  // row is removed. They ignore keys that belong to no table.
  void add_head(std::string_view key, std::string_view head, int64_t bytes);
  void add_expiry(std::string_view key, int64_t bytes);

  /// Of the first `keys` keys. The source of a split keeps its lowest keys, and
  /// the others await deletion.
  std::vector<table_size> sizes(uint64_t keys) const;

  struct stream_size {
    uint64_t heads = 0;
    uint64_t bytes = 0;
  };
  /// Of the stream records and counters among the first `keys` keys.
  stream_size size_of_streams(uint64_t keys) const;

private:
  struct part_sums {
    int64_t items = 0;
    int64_t bytes = 0;
  };
  struct entry {
    int64_t heads = 0;
    int64_t items = 0;
    int64_t bytes = 0;
    /// More than one while FLUSHDB's rows await deletion.
    int64_t name_rows = 0;
    std::string name{};
    std::map<uint32_t, part_sums> parts{};
    /// The part of `heads` and `bytes` that belongs to streams.
    int64_t stream_heads = 0;
    int64_t stream_bytes = 0;
  };

  /// If `own` of the table's keys count. Its streams sort after its items.
  static stream_size own_streams(const entry& x, uint64_t own);
  void add(uint32_t table, const entry& change);
  void add_to_part(uint32_t table, uint32_t part, part_sums change);

  std::map<uint32_t, entry> tables_;
};

} // namespace covey::core
