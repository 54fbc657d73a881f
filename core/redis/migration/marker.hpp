// The record of an unfinished import, which each of its keyspaces has as a key
// (docs/internals/design/migration.md).

#pragma once

#include "covey/core/redis/migration/batch_builder.hpp"
#include "covey/core/redis/migration/cluster_layout.hpp"
#include "covey/core/redis/migration/source_status.hpp"

namespace covey::core::migration {

inline constexpr const char* marker_key = "covey:import";
/// Exists briefly while an import looks for the database number of a keyspace.
inline constexpr const char* probe_key = "covey:import:probe";

/// DO NOT REORDER: stored.
enum class import_phase : uint8_t {
  /// The data of a shard is incomplete. An interrupted copy starts again.
  copying = 0,
  following = 1,
  /// The source no longer matters. Expiry times are being released.
  finishing = 2,
};

/// In place of a shard's ranges, once slots have moved. No layout matches it.
inline constexpr const char* moved_slots = "moved";
/// Precedes the replication ID of a copy by SCAN, which PSYNC cannot continue.
inline constexpr const char* scan_prefix = "scan-";

/// Of a shard of a Redis Cluster, or of a single server.
struct shard_progress {
  std::string slots = whole_source;
  /// The cluster node that was last read; for a copy by SCAN, its run ID.
  std::string node = "-";
  std::string replication_id = "?";
  /// All keyspaces have all writes before it.
  source_position resume{};
  /// This keyspace has all its writes that end by this offset.
  uint64_t applied = 0;

  bool may_have_keys() const {
    return slots == whole_source || node != "-";
  }
  bool is_copied() const {
    return replication_id != "?";
  }
  bool is_scanned() const {
    return replication_id.rfind(scan_prefix, 0) == 0;
  }
  /// Whether `other` is a promoted replica of `node`. Its data may replace the
  /// copy without consent, unlike that of a server that has restarted empty.
  bool has_failed_over_to(const std::string& other,
                          const source_status& status) const;
};

struct import_marker {
  /// Identifies the process that may write. It comes first in the encoding, and
  /// always has the same length, so another process can overwrite it in place.
  std::string owner;
  /// Makes each version of a marker unique.
  uint64_t sequence = 0;
  /// See `encode_mapping`.
  std::string mapping;
  import_phase phase = import_phase::copying;
  /// The number of keys and writes that were named as lost.
  uint64_t losses = 0;
  /// Not empty.
  std::vector<shard_progress> shards{shard_progress{}};
  /// A field of a hash may have a held expiry time, so finishing must read all
  /// hashes. Release 0.5.0 cannot read such a marker.
  bool has_held_fields = false;
  /// covey may have refused a write that was not reported, because the replies
  /// to a batch were lost, or had not been read when the marker was stored.
  /// Release 0.6.0 cannot read such a marker.
  bool has_unread_replies = false;

  /// As `shard_layout`.
  std::vector<std::string> layout() const;
  size_t copied_shards() const;
};

/// A single server that allows PSYNC gets the format that all releases read.
std::string encode_marker(const import_marker& x);
std::optional<import_marker> decode_marker(std::string_view text);

/// The state of the whole import, from the markers of all its keyspaces.
/// Nothing if there are none.
std::optional<import_marker>
combine_markers(const std::vector<import_marker>& all);

} // namespace covey::core::migration
