// The keys under which tables are stored (docs/internals/format/dynamodb.md).

#pragma once

#include "covey/core/cluster/ring/key_span.hpp"
#include "covey/core/dynamodb/rows/item_requests.hpp"

namespace covey::core::dynamodb {

inline constexpr part_number max_part_number = (1U << 21) - 1;

key_span keys_of_table(uint32_t table);
/// Part 0 also has the local indexes and the pending deliveries.
key_span keys_of_part(uint32_t table, part_number part);
/// `key` is one of a table's, or a `record_key`.
uint32_t table_of_key(std::string_view key);
/// For the entry of a local index, the index's part.
part_number part_of_key(std::string_view key);
/// Whether the key is that of an item or an index entry.
bool holds_item(std::string_view key);

/// `x` has the table's key attributes.
std::string item_key(const table_schema& schema, const item& x);
/// `x` has the key attributes of the table and the index.
std::string entry_key(const table_schema& schema, const index_schema& index,
                      const item& x);
/// The keys of a Query or Scan. Throws if `x.after` is not among them.
key_span keys_of_read(const table_schema& schema, const range_read& x);

/// The pending deliveries of an item have this prefix and a big-endian u64.
std::string deliveries_prefix(std::string_view of_item);
/// The prefix that the delivery shares with the others of its item.
std::string_view prefix_of_delivery(std::string_view key);

uint32_t shard_of_item(std::string_view key, uint32_t shards);
/// It sorts after the shard's records, so no split at an existing key separates
/// the counter from the next record.
std::string counter_key(const shard_address& shard);
/// The start of a record's key. `with_end_offset` completes it.
std::string stream_record_key(std::string_view counter, uint64_t position);
/// `offset` is the size of all records that the shard has had, with this one.
std::string with_end_offset(std::string record_key, uint64_t offset);
/// 0 for a record that release 0.4 has stored.
uint64_t end_offset_of(std::string_view record_key);

std::string token_key(std::string_view user, std::string_view token);

// The catalog is one group of keys. It sorts last, so that a restore brings
// the data of a table before the table.
std::string catalog_counter_key();
std::string record_key(uint32_t table);
std::string name_key(std::string_view name);
/// Followed by the ID of a table that has streams. An empty name gives the
/// prefix of all.
std::string stream_tables_prefix(std::string_view name);
/// An empty ID gives the prefix of the table's backups, and an empty table name
/// that of all.
std::string backup_key(std::string_view table, std::string_view id = {});
/// Exists while the backup or table with the key `subject` awaits the archiver.
/// Its value is `unclaimed_job`, or names the archiver that works on it.
std::string archive_job_key(std::string_view subject);
inline constexpr std::string_view unclaimed_job = "-";

/// A key with unfinished work has an expiry time that is never reached, and
/// that names the work. The partition's index of expiry times is therefore also
/// its queue of work, which splits, transactions and backups already preserve.
struct work_mark {
  /// DO NOT REORDER: the numbers are stored.
  enum class kind : uint8_t {
    delivery = 0,
    expiry = 1,
    job = 2,
    /// Only in the reply to a poll.
    grown_stream = 3,
  };

  static constexpr uint64_t max_ms = (uint64_t{1} << 42) - 1;
  static constexpr uint64_t first = uint64_t{1} << 62;

  kind what = kind::delivery;
  /// Only its lower 18 bits are stored.
  uint32_t table = 0;
  uint64_t due_ms = 0;

  uint64_t pack() const;
  static work_mark unpack(uint64_t expires_at_ms);
};

} // namespace covey::core::dynamodb
