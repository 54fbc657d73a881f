// The modes of covey backup and covey restore. All throw `tool_error`.

#pragma once

#include "covey/client/archive/archive_arguments.hpp"
#include "covey/client/backup/manifest.hpp"

namespace covey::client {

/// backup --follow. Returns after an interrupt.
void run_archiver(const backup_arguments& opts, client& kv);
/// backup, in a location that has points: adds a point of each keyspace of
/// `wanted`, and a description. The result has their files, and an ID that
/// selects them.
backup_manifest take_points_now(backup_arguments opts, client& kv,
                                backup_manifest wanted);
/// restore --follow and --promote.
int run_standby(const restore_arguments& opts, client& kv);
/// restore --table.
int run_table_restore(const restore_arguments& opts, client& kv);

} // namespace covey::client
