// Finds blocks in the file of a segment (docs/internals/format/runs.md).

#pragma once

#include "covey/storage/wiredtiger_cursor.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace covey::storage {

/// Keys of the WiredTiger rows in a segment. DO NOT CHANGE.
inline constexpr char block_key_prefix = 'b';
/// An empty row, so that stepping past the last block does not load the
/// summary.
inline constexpr std::string_view end_of_blocks_key = "e";
inline constexpr std::string_view summary_key = "s";

/// Moves to the only block that can hold `key`.
bool seek_block(wiredtiger_cursor& cursor, std::string_view key);

/// A cursor does not reveal the key of a block that it cannot read. This walks
/// towards the damage from the nearest readable sample on each side.
struct damage_search {
  /// The first key and the end of a range that includes the unreadable blocks
  /// at or next to `key`. Nothing if they can be read now, or after another
  /// error.
  std::optional<std::pair<std::string, std::string>>
  run(std::string_view key) const;

  WT_SESSION* session;
  const std::string& uri;
  const std::string& first_key;
  const std::string& last_key;
  /// Keys of the segment, in order. There may be none.
  const std::vector<std::string>& samples;
};

} // namespace covey::storage
