// Finds blocks in the file of a segment (docs/internals/format/runs.md).

#pragma once

#include "covey/storage/runs/segment_damage.hpp"
#include "covey/storage/wiredtiger/cursor.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace covey::storage {

/// Keys of the WiredTiger rows in a segment. DO NOT CHANGE.
inline constexpr char block_key_prefix = 'b';
/// An empty row, so that stepping past the last block does not load the
/// summary.
inline constexpr std::string_view end_of_blocks_key = "e";
inline constexpr std::string_view summary_key = "s";
inline constexpr std::string_view key_digest_key = "t";

/// Moves to the only block that can hold `key`.
bool seek_block(wiredtiger_cursor& cursor, std::string_view key);

/// A key that is less than `end`, and not less than any such key of a segment.
/// `end` is not empty.
std::string key_before(std::string end);

/// A cursor does not reveal the key of a block that it cannot read, but a seek
/// shows at which offset it fails. This finds the exact keys that lead to a
/// damaged block or page of the index, by bisection.
class damage_search {
public:
  /// The arguments describe one segment, and must outlive the search.
  damage_search(WT_SESSION* session, const std::string& uri,
                const std::string& first_key, const std::string& last_key,
                segment_damage& damage)
    : session_(session), uri_(uri), first_key_(first_key), last_key_(last_key),
      damage_(damage), has_reported_(!damage.empty()) {}

  /// Adds the range that has made a read at `key` fail. Adds nothing if the
  /// blocks can be read now, or after another error.
  void run(std::string_view key);

private:
  /// Equal for the keys that lead to the same block. Reads no large block.
  std::string block_at(std::string_view key);
  std::string start_of_block(std::string_view key);
  std::string end_of_block(std::string_view key);
  /// The key after the last row of the block. Nothing if it cannot be read.
  std::optional<std::string> end_of_rows(std::string_view key);
  bool has_new_damage(std::string_view key);
  void add_range_around(std::string_view key);

  WT_SESSION* session_;
  const std::string& uri_;
  const std::string& first_key_;
  const std::string& last_key_;
  segment_damage& damage_;
  /// The log gets one line for each segment.
  bool has_reported_;
  /// A read has failed for a reason other than damage.
  bool has_failed_ = false;
};

} // namespace covey::storage
