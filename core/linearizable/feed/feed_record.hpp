// The records of a change feed, and the requests and pages that read them
// (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/base/bytes.hpp"
#include "covey/core/values/collection.hpp"
#include "covey/core/values/version.hpp"

#include <functional>

namespace covey::core {

/// Orders the records of one partition. Unlike a version, it belongs to one
/// record only. Zero stands before the oldest record that is retained.
using feed_position = write_version;

/// Stands before the first record of a partition that a split has added. It is
/// valid only while the feed has every record since the split.
inline constexpr feed_position position_after_split{1, 0};

/// The views point into memory of whoever has made or decoded the record.
struct feed_record {
  /// DO NOT REORDER: the numbers travel and are stored.
  enum class kind : uint8_t {
    write = 0,
    remove = 1,
    expiry = 2,
    /// All keys of the partition were deleted. Only in an ordered keyspace has
    /// the record a key and a value: the bounds of those keys, as in
    /// `key_span`.
    flush = 3,
  };

  kind what = kind::write;
  value_kind type = value_kind::string;
  /// Of a write: the key did not exist before.
  bool is_new = false;
  /// A value is missing that the feed's settings ask for.
  bool omits_values = false;
  /// The records of one operation share it.
  write_version version;
  /// Milliseconds since 1970.
  uint64_t time_ms = 0;
  /// Of a write; 0: never.
  uint64_t expires_at_ms = 0;
  std::string_view key;
  /// The last command with which the operation has changed a collection.
  std::string_view command;
  /// Only strings have values.
  std::optional<std::string_view> old_value;
  std::optional<std::string_view> value;
  /// Of a write to a large collection that existed: encoded `element_changes`.
  std::optional<std::string_view> elements;
};

void write_feed_record(byte_writer& out, const feed_record& x);
feed_record read_feed_record(byte_reader& in);

/// Reads the records that follow a position. The result is a `feed_page`.
struct feed_request {
  /// DO NOT REORDER: the numbers travel.
  enum class kind : uint8_t {
    read = 0,
    /// Returns no records. If there are none after the position, the leader
    /// sends a notice with the next one.
    wait = 1,
    /// Returns no records, and the position of the newest one.
    locate = 2,
  };

  kind what = kind::read;
  feed_position after;
  /// With `locate`, not 0: the position at which this pin was taken.
  uint64_t snapshot = 0;
  /// Not empty: only the records of this key.
  std::string key;
  std::string prefix;
  uint64_t max_bytes = 0;
};

/// What a partition tells a backup or a standby's follower about itself.
struct partition_figures {
  /// Including those that have expired and are not deleted yet.
  uint64_t keys = 0;
  /// As in `mark_request`.
  std::string mark;
};

struct feed_page {
  /// The slots of the partition. For a read from position zero, they are those
  /// that it had before its oldest record, and those of all later merges.
  uint32_t first_slot = 0;
  uint32_t end_slot = 0;
  /// Where the next request continues.
  feed_position position;
  /// No record follows `position` yet.
  bool is_at_end = false;
  /// The page ends among the records of one operation.
  bool is_partial = false;
  /// Not 0: the page ends where the partition has split at this slot.
  uint32_t split_slot = 0;
  /// Of the requested key.
  uint32_t key_slot = 0;
  /// As in `execution_context`.
  uint32_t root_slot = 0;
  /// Not 0: the page ends where the partition has taken over the range of the
  /// partition that began at this slot, ended at `merged_end_slot`, and whose
  /// feed ended at `merged_position`.
  uint32_t merged_slot = 0;
  uint32_t merged_end_slot = 0;
  feed_position merged_position{};
  /// The slots are then labels, as in `partition_bounds`.
  bool is_ordered = false;
  /// Of `locate` in an ordered keyspace: the partition's keys, as in
  /// `key_span`.
  std::string first_key{};
  std::string end_key{};
  /// The next partition is being merged into this one, and may already be gone.
  bool awaits_merge = false;
  /// Filled by `add`.
  std::string records;
  /// Of `locate` with a pin, and of a `mark_request`.
  std::optional<partition_figures> figures{};

  void add(const feed_position& at, const feed_record& x);
  /// False if the records are malformed.
  bool for_each(const std::function<void(const feed_position&,
                                         const feed_record&)>& f) const;
};

} // namespace covey::core
