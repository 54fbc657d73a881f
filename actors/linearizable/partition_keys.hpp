// The keys in the tables of the partitions
// (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/base/bytes.hpp"

#include <algorithm>
#include <cstring>
#include <endian.h>
#include <string>
#include <utility>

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

inline std::string row(uint32_t space, std::string_view key) {
  std::string result;
  row(space, key, result);
  return result;
}

/// The replicated rows of a space end before this key, and all its rows before
/// the next one.
inline constexpr std::string_view end_of_replicated = "\xff";
inline constexpr std::string_view end_of_space = "\xff\xff";

/// The part of a range of the rows table that lies in `space`, without the
/// prefix. The first key is not less than the second if there is none.
inline std::pair<std::string, std::string>
within_space(uint32_t space, std::string_view from, std::string_view to) {
  auto first = row(space, {});
  auto end = row(space, end_of_space);
  auto clamp = [&](std::string_view key) {
    return std::string{
      std::clamp<std::string_view>(key, first, end).substr(sizeof(space))};
  };
  return {clamp(from), clamp(to)};
}

} // namespace covey::partition_key
