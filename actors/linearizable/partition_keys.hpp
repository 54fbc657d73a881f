// The keys in the tables of the partitions
// (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/base/bytes.hpp"

#include <algorithm>
#include <cstring>
#include <endian.h>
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

/// Builds a key of the rows table at the start of `buffer`, which only grows.
inline std::string_view row(uint32_t space, std::string_view key,
                            std::string& buffer) {
  auto prefix = htobe32(space);
  auto size = sizeof(prefix) + key.size();
  if (buffer.size() < size)
    buffer.resize(size);
  std::memcpy(buffer.data(), &prefix, sizeof(prefix));
  std::copy(key.begin(), key.end(), buffer.begin() + sizeof(prefix));
  return {buffer.data(), size};
}

} // namespace covey::partition_key
