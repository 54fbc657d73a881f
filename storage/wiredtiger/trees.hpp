// Creates and checks the B-trees of an open store.

#pragma once

#include "covey/storage/wiredtiger/files.hpp"
#include "covey/storage/wiredtiger/session.hpp"

namespace covey::storage {

/// Whether WiredTiger has completely created a table of this name.
bool has_tree(WT_SESSION* session, table_id table);

/// Creates the B-tree unless it exists. Returns WiredTiger's error code.
int create_tree(WT_SESSION* session, const wiredtiger_options& options,
                table_id table);

/// The first step after the connection is opened. Creates the system table of a
/// new store. Fails if that table cannot be opened, or if a file that
/// WiredTiger lists is missing.
failure open_system_table(wiredtiger_connection& connection,
                          const wiredtiger_options& options, store_state state);

} // namespace covey::storage
