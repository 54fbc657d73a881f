// The catalog of tables at its partition's leader, which reads only the name
// and the schema's version in a record.

#pragma once

#include "covey/core/dynamodb/rows/leader_call.hpp"

namespace covey::core::dynamodb {

/// DO NOT REORDER: the numbers travel.
enum class catalog_verdict : uint8_t {
  stored = 0,
  /// The record has another revision, or a new table's name is taken.
  conflict = 1,
  too_many_tables = 2,
};

/// What the catalog must know about a record to store it.
struct record_update {
  /// 1 for a new table. The stored record must have the one before.
  uint64_t revision = 0;
  std::string_view name;
  bool is_deleted = false;
  bool has_streams = false;
  bool has_jobs = false;
  std::string_view record;
  /// The record also gets an `archive_job_key`.
  bool awaits_archiver = false;
};

void write_record_update(byte_writer& out, const record_update& x);

// A record is returned as it was given, and a missing one is empty. If the
// arguments of a `find` end with `extended_reply`, that byte also precedes the
// record of a table that has no streams, or is unchanged since a restore.

/// Replies with the record of the `name_key`.
void find_by_name(leader_call& call);
/// Takes a holder (u64). Unless that is 0, the reply is also empty while
/// another holder runs the table's jobs.
void find_by_id(leader_call& call);
/// Takes the end of a range of keys whose values are `record_key`s (bytes),
/// such as that of the names. Replies with the next key, and records (bytes).
void list_stream_tables(leader_call& call);
/// Replies with a new ID (u32).
void allocate_id(leader_call& call);
/// Takes a `record_update`. Replies with a `catalog_verdict` (u8).
void store_record(leader_call& call);
/// Takes the end of a range of `backup_key`s (bytes). Replies with the next
/// key, and values (bytes).
void list_backups(leader_call& call);
/// Takes the expected and the new value (bytes; empty: absent), an expiry time
/// (varint), and whether the backup awaits the archiver (u8). Replies with a
/// `catalog_verdict` (u8).
void swap_backup(leader_call& call);
/// Takes whether to add the job at the `archive_job_key` (u8). The archiver
/// removes a job without a subject after its next point. Replies with whether
/// the job exists (u8).
void request_point(leader_call& call);

} // namespace covey::core::dynamodb
