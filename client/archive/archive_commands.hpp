// The modes of covey backup and covey restore, and the steps that they share.
// All but `report_failure` throw `backup_error`.

#pragma once

#include "covey/client/archive/backup_location.hpp"
#include "covey/client/command/commands.hpp"
#include "covey/client/common/warnings.hpp"

namespace covey::client {

/// backup --follow. Returns after an interrupt.
void run_archiver(const options& opts, client& kv);
/// restore --follow and --promote.
int run_standby(const options& opts, client& kv);
/// restore --table.
int run_table_restore(const options& opts, client& kv);

/// Has the cluster's name, and the settings of the keyspaces to back up.
backup_manifest manifest_of_cluster(const options& opts,
                                    const wire::StatusReply& status);
void add_description(const options& opts, client& kv,
                     const wire::StatusReply& status, backup_manifest& out);
/// Restores and retention go by the newest backup, so all backups in a location
/// must cover the same data.
void check_same_source(const backup_location& location,
                       const backup_manifest& old, const backup_manifest& next);

/// Prints the error, and returns the exit code.
int report_failure(const options& opts, const backup_error& error);

} // namespace covey::client
