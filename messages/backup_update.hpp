// The changes that a client can make to the cluster's backup record, and their
// encoding (docs/internals/format/messages.md).

#pragma once

#include "covey/messages/client.pb.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>

namespace covey {

/// A backup of all keyspaces has just completed. The members mean the same as
/// the fields of wire::BackupRecord.
struct completed_backup {
  std::string id;
  uint64_t keys = 0;
  uint64_t bytes = 0;
  bool is_incremental = false;
  uint64_t began_ms = 0;
};

/// The current state of a continuous backup or of a standby.
struct points_report {
  wire::BackupRecord::Points points;
};

/// Replaces the marks of some of a standby's leaderless keyspaces.
struct mark_update {
  /// By the name of the keyspace. There must be at least one. An empty text
  /// removes the mark.
  std::map<std::string, std::string> marks;
};

/// Asks the node to choose an ID for the cluster, unless it has one.
struct cluster_id_request {};

/// Each kind of body changes only its own part of the record.
struct backup_update {
  std::variant<completed_backup, points_report, mark_update, cluster_id_request>
    body;
};

/// Returns the status request in which `x` travels.
wire::StatusRequest encode_backup_update(const backup_update& x);
/// Returns nothing if `in` carries no update.
std::optional<backup_update>
decode_backup_update(const wire::StatusRequest& in);

} // namespace covey
