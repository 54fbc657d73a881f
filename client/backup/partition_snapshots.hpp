// The snapshots that a backup holds of a linearizable keyspace.

#pragma once

#include "covey/client.hpp"

#include <map>
#include <mutex>

namespace covey::client {

/// Pins each partition before its first page and releases it after its last, so
/// that no pin sits idle while other partitions are read. Thread-safe.
class partition_snapshots {
public:
  /// `how` names the keyspace. `kv` outlives this object.
  partition_snapshots(client& kv, request_options how,
                      const wire::KeyspaceStatus& keyspace);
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
    /// Until it is pinned, the partition may have split.
    uint32_t end_slot = 0;
    /// A request for the pin was sent, and no release was acknowledged.
    bool may_be_pinned = false;
    bool is_pinned = false;
    uint32_t slots_read = 0;
  };

  using partition_map = std::map<uint32_t, partition>;

  /// The mutex must be held.
  partition_map::iterator find(uint32_t slot);
  result release(uint32_t first_slot);

  client& kv_;
  request_options how_;
  uint64_t id_;
  std::mutex mutex_;
  /// By first slot.
  partition_map partitions_;
};

} // namespace covey::client
