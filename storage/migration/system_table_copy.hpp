// Copies the system table into a store with another number of shards.

#pragma once

#include "covey/storage/migration/row_transfer.hpp"

#include <cstdint>

namespace covey::storage {

struct shard_counts {
  uint32_t before = 1;
  uint32_t after = 1;
};

/// Moves the rows of each slot to its new shard, rebuilds or drops the rows
/// that describe a whole shard, and copies all others unchanged. Sets `commits`
/// to the sum of the old commit sequences, which becomes that of shard 0.
failure copy_system_table(row_source& from, row_writer& to, shard_counts shards,
                          uint64_t& commits);

} // namespace covey::storage
