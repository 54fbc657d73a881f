// The settings of a keyspace, as the log of one of its partitions has them.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/linearizable/rows/row_layer.hpp"

namespace covey::core {

/// A leader executes under the logged settings, and logs those of its own epoch
/// first if that is newer. Once they are committed, no leader with an older
/// epoch can undo them.
struct partition_settings {
  /// Zero if none have been logged.
  epoch_id epoch;
  /// The partition serves no request.
  bool is_closed = false;
  bool is_read_only = false;
  uint64_t default_ttl_s = 0;
  feed_settings feed{};
  split_settings split{};
  uint32_t standby = 0;
  eviction_settings eviction{};
};

partition_settings settings_of(const keyspace& ks, uint32_t partition,
                               const epoch_id& epoch);

/// The effects of an entry that stores `x`.
std::string effects_of(const partition_settings& x);
/// Such an entry has no other effects, and at most this size.
inline constexpr size_t max_settings_effects_bytes
  = 137 + 3 * max_boundary_bytes;

partition_settings decode_settings(std::string_view row);
/// A missing or damaged row gives the defaults, which any epoch replaces.
partition_settings read_settings(row_reader& rows);

/// The response to a survey: the epoch of a replica's applied settings.
std::string encode_logged_epoch(const epoch_id& x);
std::optional<epoch_id> decode_logged_epoch(std::string_view bytes);

} // namespace covey::core
