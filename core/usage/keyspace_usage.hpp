// What keyspaces store and serve (docs/internals/design/usage.md).

#pragma once

#include "covey/core/cluster/ring/eviction_policy.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// The items of a DynamoDB table, which are its part 0, or the entries of one
/// of its indexes. The bytes are their sizes as DynamoDB defines them.
struct part_size {
  uint32_t part = 0;
  uint64_t items = 0;
  uint64_t bytes = 0;
};

/// Of a DynamoDB table. The bytes include its indexes, but not its streams.
struct table_size {
  uint32_t id = 0;
  uint64_t items = 0;
  uint64_t bytes = 0;
  /// Of all partitions, only the one with the catalog knows it.
  std::string name{};
  /// Without those that are empty.
  std::vector<part_size> parts{};
  uint64_t stream_bytes = 0;
};

/// A member reports a trim of a stream for this long.
inline constexpr uint64_t stream_trim_alert_ms = 3'600'000;

/// As in `keyspace_usage`.
struct table_rate {
  uint64_t rate = 0;
  bool is_throttled = false;
  uint64_t member_millirate = 0;
  bool is_stream_trimmed = false;
};

struct partition_size {
  uint32_t id = 0;
  uint64_t keys = 0;
  /// With the streams of its tables.
  uint64_t bytes = 0;
  std::vector<table_size> tables{};
};

struct data_count {
  uint64_t keys = 0;
  uint64_t bytes = 0;
  /// The slots that a member has counted of a leaderless keyspace.
  uint64_t slots = 0;
  /// Of a total: false if some of the data is missing from it.
  bool is_complete = false;
  bool is_estimate = false;
  /// A member's count of a linearizable keyspace has only these two. A total
  /// has the partitions' sizes for the planner, without their tables.
  std::vector<partition_size> partitions{};
  /// The `layout_version` of their ranges.
  uint64_t layout = 0;
  /// Beside `bytes`: tombstones, expired values, and results kept for retries.
  uint64_t garbage_bytes = 0;
  /// Of a total: the tables that exist, in the order of their names.
  std::vector<table_size> tables{};
  /// Of a keyspace that evicts keys, by partition. A member has those of the
  /// partitions that it leads. A total has all that are known, for `layout`.
  std::map<uint32_t, room_claim> claims{};
  /// Of a total, beside `bytes`: the streams of tables, also of deleted ones.
  uint64_t stream_bytes = 0;

  /// Adds the count of other slots, or of another copy.
  void add(const data_count& x);
};

/// One member's share of a keyspace, or the total of the cluster.
struct keyspace_usage {
  uint32_t keyspace = 0;
  data_count data{};
  /// Admitted requests per second.
  uint64_t rate = 0;
  /// The rate quota has delayed or refused some.
  bool is_throttled = false;
  /// Of a total: the `rate_per_member`, in requests per 1,000 seconds.
  uint64_t member_millirate = 0;
  /// By the table's ID, without idle tables.
  std::map<uint32_t, table_rate> table_rates{};
  /// A stream has recently lost records that were not yet 24 hours old.
  bool is_stream_trimmed = false;
};

using usage_list = std::vector<keyspace_usage>;

std::string encode_usage(const usage_list& x);
std::optional<usage_list> decode_usage(std::string_view bytes);

/// `x * part / whole`, rounded. `whole` is not 0.
uint64_t share_of(uint64_t x, uint64_t part, uint64_t whole);

} // namespace covey::core
