// What a backup consists of (docs/internals/format/backup.md).

#pragma once

#include "covey/messages/client.pb.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace covey::client {

/// Each keyspace is in as many files, by slot. An ordered keyspace has all its
/// keys in the first.
inline constexpr uint32_t parts_of_keyspace = 16;

struct backup_part {
  std::string file;
  uint64_t rows = 0;
  uint64_t bytes = 0;
};

struct backup_keyspace {
  /// As the cluster had it.
  wire::KeyspaceStatus settings;
  /// Keys that it had; the files of a backup with a base have less.
  uint64_t keys = 0;
  std::vector<backup_part> parts;
};

/// Empty in a backup of one keyspace, and in those of releases before 0.5.
struct saved_description {
  /// As `covey describe` prints it.
  std::string text;
  /// The encrypted users in base64, or empty.
  std::string secrets;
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

  const backup_keyspace* find(const std::string& keyspace) const;
  /// The lowest that its keyspaces allow, so that older releases can read it.
  uint32_t format() const;
};

inline bool is_linearizable(const wire::KeyspaceStatus& x) {
  return x.policy() == "linearizable";
}

inline bool is_mergeable(const wire::KeyspaceStatus& x) {
  return x.policy() == "mergeable";
}

inline bool is_cache(const wire::KeyspaceStatus& x) {
  return x.policy() == "cache";
}

/// Null if the cluster has no such keyspace.
const wire::KeyspaceStatus* find_keyspace(const wire::StatusReply& status,
                                          const std::string& name);

/// Whether `x` has the form 2026-12-31T23-59-59Z.
bool is_backup_id(const std::string& x);

/// With a checksum and an end of line.
std::string to_json(const backup_manifest& x);

/// Of the backup in this folder; nothing if it cannot be read, with the reason
/// in `why`.
std::optional<backup_manifest> read_manifest(const std::string& folder,
                                             std::string& why);

/// The backup `id` of `directory`, or the newest, after those that it is based
/// on, the whole one first. Empty, and `why`, if one is missing or damaged;
/// with `skips_damage` those after it, and `why`.
std::vector<backup_manifest> backup_chain(const std::string& directory,
                                          const std::string& id,
                                          std::string& why,
                                          bool skips_damage = false);

/// Ids of the backups in `directory`, the oldest first; none, and `why`, if it
/// has none or cannot be read.
std::vector<std::string> backups_in(const std::string& directory,
                                    std::string& why);

} // namespace covey::client
