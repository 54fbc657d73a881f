// Rebuilds the state of a table of sorted runs when a store is opened.

#pragma once

#include "covey/storage/runs/table_view.hpp"
#include "covey/storage/wiredtiger/files.hpp"
#include "covey/storage/wiredtiger/session.hpp"

namespace covey::storage {

struct recovered_table {
  table_view view;
  /// The commit log that takes new writes.
  uint64_t log = 0;
};

/// Reads the manifest, opens the segments, replays the commit logs, and removes
/// what unfinished flushes and merges left. A table without a manifest is
/// created if `state` allows that, and is damaged otherwise.
failure recover_table(wiredtiger_session& session,
                      wiredtiger_connection& connection,
                      const wiredtiger_options& options, store_state state,
                      table_id table, recovered_table& out);

/// The key of the table's manifest in the system table.
std::string manifest_key(table_id table);

/// The size at which the table's memtable is frozen.
uint64_t memtable_limit_of(const wiredtiger_options& options, table_id table);

/// "shard 0", for messages.
std::string describe_table(table_id table);

/// Commits the manifest. It is durable after the next sync of the log.
status save_manifest(session& to, table_id table,
                     const core::runs::manifest& manifest);

} // namespace covey::storage
