// Finds the backup or the points that --at means.

#pragma once

#include "covey/client/archive/backup_location.hpp"

#include <functional>

namespace covey::client {

struct chosen_backup {
  /// Its last manifest has the description and the wanted keyspaces, and an ID
  /// that selects the same data as --at.
  backup_chain chain;
  /// With --skip-damaged: why some backups of the chain are missing.
  std::string damage{};
  /// The time up to which each keyspace has all writes, if the backup was
  /// chosen by a time or the location has points.
  std::map<std::string, uint64_t> times{};
};

using keyspace_filter = std::function<bool(const wire::KeyspaceStatus&)>;

/// Reads only the points of the keyspaces that --keyspace and `is_wanted`
/// select. Throws `tool_error`.
chosen_backup choose_backup(backup_location& location,
                            const common_arguments& opts,
                            const choice_arguments& choice,
                            const keyspace_filter& is_wanted = {});

/// Its number is 0 if the location has no points. If the description is lost
/// and `may_lack_settings`, the result has only the keyspaces of all series,
/// and the time 0. Throws `tool_error`.
backup_manifest newest_description(backup_location& location,
                                   const common_arguments& opts,
                                   bool may_lack_settings);

} // namespace covey::client
