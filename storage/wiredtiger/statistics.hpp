// The numbers of WiredTiger worth watching.

#pragma once

#include "covey/storage/engine.hpp"

#include <wiredtiger.h>

#include <cstdint>
#include <string>

namespace covey::storage {

/// Reads them through `session`; those it cannot read are left out.
statistics read_wiredtiger_statistics(WT_SESSION* session);

struct write_backlog {
  /// The size in memory of the pages that the next checkpoint has to write.
  uint64_t dirty_bytes = 0;
  /// Written to the log since the store was opened.
  uint64_t logged_bytes = 0;
  /// WiredTiger keeps a stock of empty log files, sized for the fastest writes
  /// it has seen, and replaces the used ones even after writes have stopped.
  uint64_t log_files_to_prepare = 0;
};

/// Zeros if it cannot be read.
write_backlog read_write_backlog(WT_SESSION* session);

struct cache_usage {
  uint64_t bytes = 0;
  uint64_t max_bytes = 0;
};

/// Zeros if it cannot be read.
cache_usage read_cache_usage(WT_SESSION* session);

/// Room in the table's file that nothing takes; zero if that cannot be read.
uint64_t read_reusable_bytes(WT_SESSION* session, const std::string& table_uri);

/// What the table takes on disk, without what was written since the last
/// checkpoint; zero if that cannot be read.
uint64_t read_table_bytes(WT_SESSION* session, const std::string& table_uri);

} // namespace covey::storage
