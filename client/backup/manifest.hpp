// What a backup consists of (docs/internals/format/backup.md).

#pragma once

#include "covey/client/backup/backup_time.hpp"
#include "covey/client/backup/row_file.hpp"
#include "covey/client/common/keyspace_status.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/messages/client.pb.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace covey::client {

/// A scan divides a keyspace into as many ranges. Before format 4, each was one
/// file, by slot, and an ordered keyspace had all its keys in the first.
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

struct saved_description {
  /// As `covey describe` prints it. Empty in a backup of one keyspace, and in
  /// those of releases before 0.5.
  std::string text;
  /// The encrypted users in base64, or empty.
  std::string secrets;
  /// The retired secrets and revoked certificates in base64, as
  /// `core::disclosed_retired` gives them. Empty if there are none.
  std::string retired{};
  /// The same with whole password hashes, encrypted like `secrets`, or empty.
  std::string retired_secrets{};
  /// Access control was on. Releases before 0.7 say that only in `text`.
  bool is_protected = false;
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
  /// As in wire::BackupRecord. Before format 5, only the description has it. A
  /// backup that is not a point can have it too.
  uint64_t cluster_id = 0;
  // Since format 5.
  /// The number of the first point since the clock last went back, or 0.
  uint64_t run = 0;
  /// A point stands for this long after it was last known to be current.
  uint64_t grace_ms = 0;
  /// The point before stands for the times up to this one, or 0 if there is
  /// none. The later ones before `time_ms` are a gap.
  uint64_t gap_from_ms = 0;
  /// The newest earlier point that ends a gap, or 0.
  uint64_t last_gap = 0;
  /// When the last finished comparison with the cluster began, and the point
  /// of that time.
  uint64_t compared_ms = 0;
  uint64_t compared = 0;
  /// The same of the comparison in progress, and the place where it continues.
  uint64_t comparing_ms = 0;
  uint64_t comparing = 0;
  std::string comparing_from{};
  /// A comparison has found a difference that began in a point after the first
  /// number, and is repaired in the point with the second.
  uint64_t doubted_after = 0;
  uint64_t doubted_before = 0;
  /// `covey backup` has taken it, and not the archiver.
  bool is_manual = false;
  /// Of a leaderless keyspace: when its scan began, and how many of its keys
  /// never expire.
  uint64_t began_ms = 0;
  uint64_t lasting_keys = 0;
  // Only in the series of the description.
  /// Random, and since format 5.
  uint64_t location_id = 0;
  /// The archiver of another location has been running beside this one's.
  bool is_secondary = false;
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
  /// It is a point in format 5, as every new point is. Other backups are
  /// written in format 4.
  bool is_checked = false;
  // These are not stored.
  /// Of the files.
  std::string folder{};
  /// If set, it finds a chain of other objects that have the same rows.
  std::function<std::vector<backup_manifest>()> substitute{};

  const backup_keyspace* find(const std::string& keyspace) const;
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

/// Throws a `tool_error` that names `path`.
backup_manifest parse_manifest(const std::string& text,
                               const std::string& path);

} // namespace covey::client
