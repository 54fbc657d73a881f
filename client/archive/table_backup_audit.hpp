// Keeps DynamoDB's list of backups true to the archiver's location.

#pragma once

#include "covey/client/archive/archive_context.hpp"
#include "covey/client/archive/live_tables.hpp"

namespace covey::client {

/// Hides each available backup whose files the location lacks, and shows it
/// again once they are back. A hidden backup has the state `deleted`, but no
/// job that would remove its record. One thread uses it.
class table_backup_audit {
public:
  /// The arguments outlive it.
  table_backup_audit(archive_context& context, const std::string& keyspace,
                     const live_tables& tables)
    : context_(context), keyspace_(keyspace), tables_(tables) {}

  bool is_due() const {
    return std::chrono::steady_clock::now() >= due_;
  }
  /// Looks for the folder of every backup, and for the files in some of those
  /// folders, which take turns. Throws a `tool_error`.
  void run();

private:
  bool has_files(const std::string& folder) const;
  void store(const std::string& key, const std::string& value,
             bool is_available) const;

  archive_context& context_;
  const std::string& keyspace_;
  const live_tables& tables_;
  std::chrono::steady_clock::time_point due_;
  /// The key after which the next run looks into folders.
  std::string cursor_;
};

} // namespace covey::client
