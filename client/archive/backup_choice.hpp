// Finds the backup or the points that --at means.

#pragma once

#include "covey/client/archive/backup_location.hpp"

#include <functional>

namespace covey::client {

struct chosen_backup {
  /// Its last manifest has the description and the wanted keyspaces, and an ID
  /// that selects the same data as --at.
  backup_chain chain;
  /// With --skip-damaged: why the oldest backups of the chain are missing.
  std::string damage{};
  /// The time of each keyspace, if that was chosen by a time or has points.
  std::map<std::string, uint64_t> times{};
};

using keyspace_filter = std::function<bool(const wire::KeyspaceStatus&)>;

/// Reads only the points of the keyspaces that --keyspace and `is_wanted`
/// select. Throws `backup_error`.
chosen_backup choose_backup(backup_location& location,
                            const common_arguments& opts,
                            const choice_arguments& choice,
                            const keyspace_filter& is_wanted = {});

} // namespace covey::client
