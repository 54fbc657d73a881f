// The policy of a keyspace: how it orders or merges concurrent writes.

#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace covey::core {

/// DO NOT REORDER: stored with keyspaces.
enum class conflict_policy : uint8_t {
  /// Concurrent writes are all kept until a client resolves them.
  siblings = 0,
  /// The write with the highest (stamp, dot) is kept.
  lww = 1,
  /// Raft orders all writes, and the keyspace stores no records.
  linearizable = 2,
  /// Each sibling is an entry of a counter, set, map or register, and
  /// concurrent writes merge (docs/internals/design/mergeable.md).
  mergeable = 3,
  /// One node keeps each item in memory, and the keyspace stores no records
  /// (docs/internals/design/cache.md).
  cache = 4,
};

/// The name in configuration files and on the command line.
const char* to_string(conflict_policy x);
std::optional<conflict_policy> parse_policy(std::string_view name);

/// The end of an error that only a linearizable keyspace avoids.
inline constexpr const char* conversion_advice
  = "create one with 'covey keyspace add NAME --policy linearizable', or copy "
    "the data with 'covey keyspace convert OLD NEW'";

} // namespace covey::core
