// Compares a store that crashed with what its writers must have left.

#pragma once

#include "covey/storage/store/data_directory.hpp"
#include "covey/tests/storage/crash/workload.hpp"

#include <string>
#include <vector>

namespace covey::storage::crash {

/// What one look at the store found.
struct findings {
  /// Per shard, the last commit that is there.
  uint64_t last[shards] = {};
  /// Rows that are missing, too many, of another commit or damaged.
  uint64_t wrong_rows = 0;
  /// Rows of the system table that disagree with the shard's table.
  uint64_t wrong_mirrors = 0;
  /// Segments, commit logs and converted tables that no manifest needs.
  uint64_t orphans = 0;
  bool opened = false;
};

/// Opens the store and compares every row with a replay of the commits 1 to
/// `last` of each shard: anything but a prefix of what was committed is wrong.
/// It does so in a child process, because a panic ends it. With `close_cleanly`
/// false that process ends as a crash does.
findings check_store(const directory_options& options, bool close_cleanly);

/// The files of sorted runs in `directory` that no manifest needs.
std::vector<std::string> find_orphans(session& from, uint32_t shard_count,
                                      const std::string& directory);

} // namespace covey::storage::crash
