// The record of an unfinished import, which each of its keyspaces has as a key
// (docs/internals/design/migration.md).

#pragma once

#include "covey/core/redis/migration/batch_builder.hpp"

namespace covey::core::migration {

inline constexpr const char* marker_key = "covey:import";

/// DO NOT REORDER: stored.
enum class import_phase : uint8_t {
  /// The data is incomplete, and an interrupted import starts again.
  copying = 0,
  following = 1,
  /// The source no longer matters. Expiry times are being released.
  finishing = 2,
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
  std::string replication_id = "?";
  /// All keyspaces have all writes before it.
  source_position resume{};
  /// This keyspace has all its writes that end by this offset.
  uint64_t applied = 0;
  /// The number of keys and writes that were named as lost.
  uint64_t losses = 0;
};

std::string encode_marker(const import_marker& x);
std::optional<import_marker> decode_marker(std::string_view text);

/// The state of the whole import, from the markers of all its keyspaces.
/// Nothing if there are none.
std::optional<import_marker>
combine_markers(const std::vector<import_marker>& all);

} // namespace covey::core::migration
