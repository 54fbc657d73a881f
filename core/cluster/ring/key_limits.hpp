// How long the keys of a keyspace can be.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <algorithm>

namespace covey::core {

/// Leaderless keyspaces may be stored in B-trees, where overflow keys begin at
/// 1,638 bytes (docs/internals/adr/0002-wiredtiger-settings.md).
inline constexpr size_t short_key_bytes = 1024;
/// A key of an ordered keyspace is often several values, such as a DynamoDB
/// sort key of 1,024 bytes and its table.
inline constexpr size_t ordered_key_bytes = 1536;
/// A URL of 8 KB, and room for the prefix that an application adds.
inline constexpr size_t long_key_bytes = 10240;

/// No node can have stored a longer key in `ks`, whatever its settings.
inline size_t longest_stored_key(const keyspace& ks) {
  if (ks.layout.is_ordered)
    return ordered_key_bytes;
  return ks.is_linearizable() || ks.is_cache() ? long_key_bytes
                                               : short_key_bytes;
}

/// The limit on new keys in `ks`. `configured` is `limits.key-bytes`.
inline size_t key_limit(size_t configured, const keyspace& ks) {
  return ks.layout.is_ordered ? ordered_key_bytes
                              : std::min(configured, longest_stored_key(ks));
}

} // namespace covey::core
