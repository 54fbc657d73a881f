// What follows from `limits.value-bytes`.

#pragma once

#include <algorithm>
#include <cstddef>

namespace covey::core {

/// The highest `limits.value-bytes`.
inline constexpr size_t highest_value_bytes = 128 << 20;
/// Only a linearizable keyspace stores a value in pieces. The others keep this
/// limit if the setting is higher.
inline constexpr size_t highest_whole_value_bytes = 16 << 20;

inline size_t whole_value_limit(size_t value_bytes) {
  return std::min(value_bytes, highest_whole_value_bytes);
}

/// Raises the limit of a request, an operation or a reply, so that one value
/// fits together with its key and its rows.
inline size_t with_room_for_value(size_t limit, size_t value_bytes) {
  return std::max(limit, value_bytes + value_bytes / 16);
}

} // namespace covey::core
