// The snapshots that a backup holds of a linearizable keyspace.

#pragma once

#include "covey/client.hpp"

#include <mutex>
#include <vector>

namespace covey::client {

/// Pins each partition before its first page and releases it after its last, so
/// that no pin sits idle while other partitions are read. Thread-safe.
class partition_snapshots {
public:
  /// `how` names the keyspace. `kv` outlives this object.
  partition_snapshots(client& kv, request_options how, uint32_t partitions);
  /// Releases the pins of an unfinished backup.
  ~partition_snapshots();
  partition_snapshots(const partition_snapshots&) = delete;
  partition_snapshots& operator=(const partition_snapshots&) = delete;

  uint64_t id() const {
    return id_;
  }
  /// Makes sure that the partition of `slot` is pinned.
  result pin(uint32_t slot);
  /// The slots in [first, end), which are in one partition, have been read.
  void finish(uint32_t first, uint32_t end);

private:
  struct partition {
    /// A request for the pin was sent, and no release was acknowledged.
    bool may_be_pinned = false;
    bool is_pinned = false;
    uint32_t slots_read = 0;
  };

  result release(size_t index);

  client& kv_;
  request_options how_;
  uint64_t id_;
  uint32_t slots_each_;
  std::mutex mutex_;
  std::vector<partition> partitions_;
};

} // namespace covey::client
