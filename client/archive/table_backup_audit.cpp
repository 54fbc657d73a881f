#include "covey/client/archive/table_backup_audit.hpp"

#include "covey/core/dynamodb/rows/key_layout.hpp"

#include <algorithm>

namespace covey::client {

namespace {

constexpr auto table_backup_audit_period = std::chrono::seconds{10};
/// A client may be waiting, and each folder costs two requests to a bucket.
constexpr int max_audited_folders = 16;

} // namespace

bool table_backup_audit::has_files(const std::string& folder) const {
  auto names = context_.location.store().list(folder);
  auto has = [&names](const std::string& name) {
    return std::binary_search(names.begin(), names.end(), name);
  };
  if (!has("manifest.json"))
    return false;
  try {
    for (const auto& ks : context_.location.backup(folder).keyspaces)
      for (const auto& part : ks.parts)
        if (!has(part.file))
          return false;
  } catch (const tool_error& error) {
    if (error.cause == tool_error::kind::failed)
      throw;
    // It is damaged, or needs another key.
    return false;
  }
  return true;
}

void table_backup_audit::store(const std::string& key, const std::string& value,
                               bool is_available) const {
  using kind = ddb::backup_record::kind;
  auto backup = ddb::decode_backup_record(value);
  backup.state = is_available ? kind::available : kind::deleted;
  // A backup that a client has deleted has a job.
  if (!tables_.change_if(
        {{key, value, encode(backup)}, {ddb::archive_job_key(key), {}, {}}})
      || is_available)
    return;
  context_.problems.note(
    "backup " + backup.name + " of table " + backup.table.name,
    "this location lacks its files, so it is no longer listed; to get it back, "
    "copy the folder "
      + folder_of_table_backup(keyspace_, backup.id)
      + " from the location that has it");
}

void table_backup_audit::run() {
  using kind = ddb::backup_record::kind;
  due_ = std::chrono::steady_clock::now() + table_backup_audit_period;
  // In this order, because a backup has its files before it is available.
  auto backups = tables_.all_keys(ddb::backup_key({}));
  if (backups.empty())
    return;
  context_.check_location();
  auto folders = context_.location.store().list(table_backups_folder);
  auto after = std::exchange(cursor_, {});
  auto audited = 0;
  for (const auto& [key, value] : backups) {
    auto backup = ddb::decode_backup_record(value);
    auto is_listed = backup.state == kind::available;
    if (!is_listed && backup.state != kind::deleted)
      continue;
    auto folder = folder_of_table_backup(keyspace_, backup.id);
    auto is_whole = std::binary_search(folders.begin(), folders.end(),
                                       folder.substr(folder.find('/') + 1));
    if (is_whole && (key <= after || audited == max_audited_folders))
      continue;
    if (is_whole && ++audited == max_audited_folders)
      cursor_ = key;
    if (is_whole = is_whole && has_files(folder); is_whole != is_listed)
      store(key, value, is_whole);
  }
}

} // namespace covey::client
