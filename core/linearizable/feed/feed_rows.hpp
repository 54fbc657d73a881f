// The rows of a partition's change feed (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/linearizable/feed/feed_record.hpp"
#include "covey/core/linearizable/rows/database.hpp"

namespace covey::core {

/// The one row that describes the feed.
struct feed_state {
  /// Every change since `trimmed` has a record.
  bool is_open = false;
  /// Part of the key of every chunk. Opening the feed increments it.
  uint32_t generation = 0;
  /// The records after `trimmed` and up to `last` are retained.
  feed_position trimmed;
  feed_position last;
  /// Of the keys and values of all chunks.
  uint64_t bytes = 0;
  /// The oldest chunk's `newest_ms`, or an earlier time.
  uint64_t oldest_ms = 0;
  /// Where the partition's slots ended before the oldest retained split mark,
  /// or end now. No merge mark follows a retained split mark.
  uint32_t end_slot = 0;
  /// `trimmed` is also `position_after_split`.
  bool begins_at_split = false;
  /// Of the newest record or mark, or else of the opening.
  uint64_t newest_ms = 0;
};

std::string encode(const feed_state& x);
std::optional<feed_state> decode_feed_state(std::string_view bytes);

/// Consecutive records in one row, so that writing and trimming cost a row per
/// log entry instead of one per record.
struct feed_chunk {
  /// Of the last record.
  feed_position last;
  uint64_t count = 0;
  /// The greatest time of its records.
  uint64_t newest_ms = 0;
  /// The last record's operation has further records.
  bool is_partial = false;
  std::string_view records;
  /// As in `feed_page`.
  uint32_t split_slot = 0;
  uint32_t merged_slot = 0;
  uint32_t merged_end_slot = 0;
  feed_position merged_position{};

  /// A mark has one position and no records.
  bool is_mark() const {
    return split_slot != 0 || merged_slot != 0;
  }
};

std::string feed_chunk_prefix(uint32_t generation);
std::string feed_chunk_key(uint32_t generation, const feed_position& last);
/// The value of the chunk's row.
std::string encode(const feed_chunk& x);

/// Visits the chunks in order while `visit(chunk, bytes)` returns true,
/// beginning with the one that has `from` or follows it. False if a chunk is
/// damaged.
bool scan_feed_chunks(
  row_reader& rows, const feed_state& state, const feed_position& from,
  const std::function<bool(const feed_chunk&, size_t)>& visit);

/// Returns the page for a request that reads or waits, with the `end_slot` that
/// a read from position zero needs. Fails `db` with `cursor_lost` unless the
/// feed has the position and all records after it.
feed_page read_feed_page(database& db, const feed_state& state,
                         const feed_request& x);

} // namespace covey::core
