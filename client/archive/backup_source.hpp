// What a backup records about its cluster. Failures throw `backup_error`.

#pragma once

#include "covey/client/archive/backup_location.hpp"

namespace covey::client {

/// Has the cluster's name, and the settings of the keyspaces to back up.
backup_manifest manifest_of_cluster(const common_arguments& opts,
                                    const wire::StatusReply& status);
void add_description(const backup_arguments& opts, client& kv,
                     const wire::StatusReply& status, backup_manifest& out);
/// Restores and retention go by the newest backup, so all backups in a location
/// must cover the same data.
void check_same_source(const backup_location& location,
                       const backup_manifest& old, const backup_manifest& next);

} // namespace covey::client
