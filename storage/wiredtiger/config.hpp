// Configuration strings and table names for WiredTiger
// (docs/internals/adr/0002-wiredtiger-settings.md).

#pragma once

#include "covey/storage/wiredtiger/options.hpp"

#include <string>

namespace covey::storage {

/// The words of the configuration files: "none", "snappy" or "zlib".
const char* to_string(compression x);

/// "data.3" or "system".
std::string table_name(table_id table);
/// "table:data.3".
std::string table_uri(table_id table);

/// The size at which a shard's memtable is flushed, in bytes.
uint64_t memtable_limit(const wiredtiger_options& options);

/// For wiredtiger_open. The same string must be given at every open.
std::string connection_config(const wiredtiger_options& options);
/// For WT_CONNECTION::reconfigure. It starts the periodic checkpoints.
std::string checkpoint_config(const wiredtiger_options& options);
/// For WT_SESSION::create of a B-tree.
std::string tree_config(const wiredtiger_options& options);

/// The content of WiredTiger.basecfg: what another program needs to open the
/// store without losing its log.
std::string config_for_tools(const wiredtiger_options& options);

} // namespace covey::storage
