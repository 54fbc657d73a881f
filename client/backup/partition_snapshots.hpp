// The snapshots that a backup holds of a linearizable keyspace.

#pragma once

#include "covey/client/feed/feed_shard.hpp"
#include "covey/scanner.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <mutex>

namespace covey::client {

/// A keyspace that allows splits is pinned as one cut, from its first page on.
/// In any other, each partition is pinned only while it is read, so that no pin
/// sits idle. Thread-safe.
class partition_snapshots {
public:
  /// `how` names the keyspace. `kv` outlives this object. An `id` of 0 is
  /// replaced by a random one.
  partition_snapshots(client& kv, request_options how,
                      const wire::KeyspaceStatus& keyspace, uint64_t id = 0);
  /// Releases the pins of an unfinished backup.
  ~partition_snapshots();
  partition_snapshots(const partition_snapshots&) = delete;
  partition_snapshots& operator=(const partition_snapshots&) = delete;

  uint64_t id() const {
    return id_;
  }
  /// Makes sure that the partition of `slot` is pinned. Call it before each
  /// page, and again after a transient error.
  result pin(uint32_t slot);
  /// The slots in [first, end) have been read. Unless the keyspace allows
  /// splits, they are in one partition.
  void finish(uint32_t first, uint32_t end);

  // For a keyspace with a change feed, while no thread reads. Each call may be
  // repeated after an error.

  /// Pins all partitions now, until `release_all`.
  result pin_all();
  /// Finds the position of each partition's feed at its pin.
  result locate(std::vector<feed_shard>& out);
  /// After `locate`: the number of keys at the pins, as the partitions count
  /// them. Nothing before the cluster version 0.6.0.
  std::optional<uint64_t> keys() const {
    return keys_;
  }
  /// Tries every partition, and returns the last error.
  result release_all();
  /// The destructor calls `report` with the ID if a pin may remain.
  void on_failed_release(std::function<void(uint64_t)> report) {
    report_failed_release_ = std::move(report);
  }

private:
  using clock = std::chrono::steady_clock;

  struct partition {
    uint32_t end_slot = 0;
    /// A request for the pin was sent, and no release was acknowledged.
    bool may_be_pinned = false;
    bool is_pinned = false;
    uint32_t slots_read = 0;
  };

  using partition_map = std::map<uint32_t, partition>;

  partition_map::iterator find(uint32_t slot);
  result take_or_keep_cut();
  result release(uint32_t first_slot);

  client& kv_;
  request_options how_;
  /// Set if the keyspace allows splits.
  std::optional<keyspace_snapshot> cut_;
  uint64_t id_ = 0;
  std::mutex mutex_;
  /// When the cut was last taken or kept.
  std::optional<clock::time_point> kept_;
  bool holds_all_ = false;
  std::optional<uint64_t> keys_;
  std::function<void(uint64_t)> report_failed_release_;
  /// By first slot. With a cut, they may be outdated.
  partition_map partitions_;
};

} // namespace covey::client
