// The actors that read the disk for a shard.

#pragma once

#include "covey/actors/storage/disk_reader.hpp"
#include "covey/actors/storage/table_reader.hpp"

#include <vector>

namespace covey {

struct shard_readers {
  /// Rebuilds the Merkle trees.
  table_reader_actor table;
  // Without these two, the shard reads on its own thread.
  /// Fetch single records. Other shards may use the same actors.
  std::vector<disk_reader_actor> keys;
  /// Scans. It is not one of `keys`, so that scans do not delay point reads.
  disk_reader_actor ranges;
};

} // namespace covey
