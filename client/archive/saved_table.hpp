// A DynamoDB table in the backups of its keyspace.

#pragma once

#include "covey/client/archive/point_series.hpp"
#include "covey/core/dynamodb/gateway/backup_record.hpp"

namespace covey::client {

namespace ddb = core::dynamodb;

/// Called often during long work, which it ends by throwing.
using heartbeat = std::function<void()>;

/// Reads only the files that overlap the table. Failures throw `tool_error`.
struct saved_table {
  object_store& store;
  /// Empty for a table that is newer than the point, and so has no items.
  backup_chain chain;
  std::string keyspace;
  uint32_t id = 0;
  /// Of the items.
  uint64_t time_ms = 0;

  /// The complete tables of the chain's catalog.
  std::vector<ddb::table_record> all_tables() const;
  /// Calls `f` with each item's row and stored value.
  void for_each_item(
    const std::function<void(const backup_row&, const std::string&)>& f) const;
};

/// The table in a backup of its own, or in the newest point up to the time.
/// Nothing if the location does not have that, or the time is in a gap. With
/// `is_final`, the table has been deleted, and its last point is wanted.
std::optional<saved_table> find_saved_table(backup_location& location,
                                            const std::string& keyspace,
                                            const ddb::restore_source& source,
                                            bool is_final = false);

std::string folder_of_table_backup(const std::string& keyspace,
                                   const std::string& id);
/// Copies the table out of its point, and counts its items. False if the
/// location lacks the point.
bool write_table_backup(backup_location& location, const std::string& keyspace,
                        ddb::backup_record& backup, const heartbeat& beat);

/// The value of a table's `record_key`, and its inverse.
std::string stored_record(const ddb::table_record& x);
ddb::table_record table_of_stored(std::string_view value);
/// A string as the record of a backup.
std::string record_of_string(std::string value);

} // namespace covey::client
