// What a backup records about its cluster. Failures throw `tool_error`.

#pragma once

#include "covey/client/archive/backup_location.hpp"

namespace covey::client {

/// Has the cluster's name, and the settings of the keyspaces to back up.
backup_manifest manifest_of_cluster(const common_arguments& opts,
                                    const wire::StatusReply& status);
void add_description(const backup_arguments& opts, client& kv,
                     const wire::StatusReply& status, backup_manifest& out);
/// Reads the status. If the cluster has no ID although it could, asks for one.
wire::StatusReply describe_with_id(const common_arguments& opts, client& kv);

/// Why `x` is not a backup of the same cluster and keyspaces as `owner`. Empty
/// if it is. A manifest of an older release may have only the cluster's name.
std::string other_source(const backup_manifest& owner,
                         const backup_manifest& x);
/// The newest readable description of the location's points, or else the newest
/// point of some keyspace. Its number is 0 if there is neither.
backup_manifest owner_of_points(backup_location& location);
/// The same of the backups that are not points. Its ID is empty if none is.
backup_manifest owner_of_backups(backup_location& location);
/// Restores and retention go by the newest backup, so all backups in a location
/// must cover the same data. `owner` is from one of the functions above.
void check_owner(const backup_location& location, const backup_manifest& owner,
                 const wire::StatusReply& status, const std::string& only);

} // namespace covey::client
