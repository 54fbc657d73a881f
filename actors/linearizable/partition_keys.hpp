// The keys in the tables of the partitions
// (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/base/bytes.hpp"

#include <string>

namespace covey::partition_key {

// DO NOT CHANGE: the first bytes of the keys in the log table.
inline constexpr char state_tag = 'p';
inline constexpr char entry_tag = 'l';
inline constexpr char garbage_tag = 'g';

inline std::string tagged(char tag, uint32_t space) {
  std::string result(1, tag);
  core::byte_writer{result}.u32(space);
  return result;
}

inline std::string entry(uint32_t space, uint64_t index) {
  auto result = tagged(entry_tag, space);
  core::byte_writer{result}.u64(index);
  return result;
}

/// Overwrites `buffer` with a key of the rows table.
inline const std::string& row(uint32_t space, std::string_view key,
                              std::string& buffer) {
  buffer.clear();
  core::byte_writer{buffer}.u32(space);
  return buffer.append(key);
}

} // namespace covey::partition_key
