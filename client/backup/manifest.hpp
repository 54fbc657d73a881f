// What a backup consists of (docs/internals/format/backup.md).

#pragma once

#include "covey/client/backup/backup_time.hpp"
#include "covey/client/backup/row_file.hpp"
#include "covey/client/common/keyspace_status.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/messages/client.pb.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace covey::client {

/// Before format 4, each keyspace is in as many files, by slot, and an ordered
/// keyspace has all its keys in the first.
inline constexpr uint32_t parts_of_keyspace = 16;
inline constexpr uint32_t slots_of_part = core::slot_count / parts_of_keyspace;

/// Has a subfolder for each backup that a DynamoDB client has created.
inline constexpr const char* table_backups_folder = "tables";

struct backup_keyspace {
  /// As the cluster had it.
  wire::KeyspaceStatus settings;
  /// Keys that it had; the files of a backup with a base have less.
  uint64_t keys = 0;
  /// In the order of their rows.
  std::vector<backup_part> parts;

  uint64_t bytes() const;
};

/// Empty in a backup of one keyspace, and in those of releases before 0.5.
struct saved_description {
  /// As `covey describe` prints it.
  std::string text;
  /// The encrypted users in base64, or empty.
  std::string secrets;
};

/// The position of a continuous backup's manifest in its series.
struct backup_point {
  /// 0 if the backup is not a point.
  uint64_t number = 0;
  /// The number and time of the point that this one adds changes to, or 0.
  uint64_t base = 0;
  uint64_t base_ms = 0;
  /// The number of the full scan that all its bases go back to.
  uint64_t origin = 0;
  /// The time of the first point that the series has had.
  uint64_t first_ms = 0;
  /// Where the change feed continues this point.
  std::string cursor{};
  // Only in the series of the description.
  /// As in wire::BackupRecord.
  uint64_t cluster_id = 0;
  /// The archiver's --every and --keep.
  uint64_t interval_s = 0;
  uint64_t keep_s = 0;
  /// The keyspaces that were added so recently that they may have no point.
  std::vector<std::string> new_keyspaces{};
};

struct backup_manifest {
  /// When it began, as 2026-12-31T23-59-59Z: the name of its folder.
  std::string id;
  /// The backup that it tells the differences from; empty: it is whole.
  std::string base;
  std::string cluster;
  /// The only keyspace that was asked for; empty: all were.
  std::string only;
  std::vector<backup_keyspace> keyspaces;
  saved_description description{};
  /// The backup has no write that began later. 0 before release 0.5.
  uint64_t time_ms = 0;
  backup_point point{};
  // These are not stored.
  /// Of the files.
  std::string folder{};
  /// That of the base.
  uint32_t min_format = 0;

  const backup_keyspace* find(const std::string& keyspace) const;
  /// The lowest that its keyspaces allow, so that older releases can read it.
  uint32_t format() const;
  /// Likewise, without regard to the files.
  uint32_t format_of_settings() const;
};

/// A backup after its bases, the full one first.
using backup_chain = std::vector<backup_manifest>;

/// Whether their keys have the same order and the same kind of records.
inline bool has_same_layout(const wire::KeyspaceStatus& x,
                            const wire::KeyspaceStatus& y) {
  return x.policy() == y.policy() && x.ordered() == y.ordered()
         && x.hash_tags() == y.hash_tags();
}

/// Whether `x` has the form 2026-12-31T23-59-59Z.
bool is_backup_id(const std::string& x);

/// With a checksum and an end of line.
std::string to_json(const backup_manifest& x);

/// Throws a `backup_error` that names `path`.
backup_manifest parse_manifest(const std::string& text,
                               const std::string& path);

} // namespace covey::client
