// A table's entry in the catalog.

#pragma once

#include "covey/core/base/request_id.hpp"
#include "covey/core/dynamodb/rows/table_schema.hpp"

#include <memory>
#include <set>

namespace covey::core::dynamodb {

/// Work that follows a change of the table. The catalog plans it.
struct table_job {
  /// DO NOT REORDER: the numbers are stored.
  enum class kind : uint8_t {
    /// Makes all partitions refuse older versions of the schema.
    publish = 0,
    /// Fills the index `part`, or with part 0 applies the TTL setting.
    backfill = 1,
    /// Deletes the index `part`, or with part 0 all items and indexes.
    purge = 2,
    /// Waits until the stream `part` has its last record.
    close_stream = 3,
    /// Only release 0.5 and earlier plan it. Later ones drop it.
    count = 4,
  };

  kind what = kind::publish;
  part_number part = 0;
  /// The key at which the work continues; empty before it has begun.
  std::string cursor{};
};

struct part_statistics {
  part_number part = 0;
  uint64_t items = 0;
  uint64_t bytes = 0;
};

/// A stream that is enabled, or was disabled within the retention time.
struct stream_history {
  stream_schema schema;
  /// Unique within the table.
  uint64_t created_ms = 0;
  /// 0 until the stream is disabled and has its last record.
  uint64_t closed_ms = 0;
};

/// A shard's oldest records are deleted while it exceeds either limit.
struct stream_limits {
  uint64_t max_bytes = 0;
  uint64_t retention_ms = 0;
};

/// Where the items of a restored table come from.
struct restore_source {
  std::string table{};
  uint32_t table_id = 0;
  uint64_t table_created_ms = 0;
  /// The ID of a backup of that table, or empty.
  std::string backup{};
  /// The backup has its own copy. Otherwise the items are those of the newest
  /// point up to `time_ms`.
  bool is_copy = false;
  /// 0 until the archiver has chosen the latest time.
  uint64_t time_ms = 0;
  /// The table is CREATING, and refuses requests for items.
  bool is_in_progress = false;
};

struct table_record {
  // A change of the table edits these. An index or stream is added with part 0,
  // and a table is deleted by setting `schema.is_deleted`.
  std::string name{};
  table_schema schema{};
  /// What only the table operations read, such as tags and throughput.
  std::string settings{};

  // The catalog maintains the rest.
  uint64_t revision = 0;
  uint64_t created_ms = 0;
  part_number last_part = 0;
  /// They run in order.
  std::vector<table_job> jobs{};
  /// The oldest first.
  std::vector<stream_history> streams{};
  /// Only release 0.5 and earlier use these two. They are kept because a
  /// conditional write compares the encoded record with the stored one.
  std::vector<part_statistics> statistics{};
  uint64_t counted_ms = 0;
  /// Of the last change, so that its retry succeeds.
  request_id last_request{};
  /// The `store::recovery_era` in which the open streams began. Release 0.4
  /// stores neither this nor the next member.
  std::optional<uint64_t> recovery_era{};
  /// The streams up to this part have lost their newest records, whose sequence
  /// numbers must not be used again.
  part_number last_rewound_part = 0;
  /// The regions of a global table, which only the table operations read and
  /// edit. Release 0.4 ignores them here, but would refuse longer `settings`.
  std::string replicas{};
  /// When point-in-time recovery was enabled; 0 while it is disabled.
  uint64_t recoverable_since_ms = 0;
  uint64_t recovery_days = 0;
  /// Its `table` is empty unless this table was restored.
  restore_source restored{};
  /// The region in which the table was created, or those of its replicas. Empty
  /// if it exists in all. A change of them gives the schema a new version.
  std::set<std::string> regions{};

  bool has_job(table_job::kind what, part_number part) const;
  /// Whether a stream can still get records.
  bool has_open_stream() const;
};

using table_ptr = std::shared_ptr<const table_record>;

std::string encode(const table_record& x);
/// Throws an InternalServerError for damaged bytes.
table_record decode_table_record(std::string_view bytes);

} // namespace covey::core::dynamodb
