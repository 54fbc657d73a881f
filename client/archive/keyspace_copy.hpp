// Copies a keyspace, or its changes, from the cluster to the files of a backup.

#pragma once

#include "covey/client/backup/manifest.hpp"
#include "covey/client/backup/part_writer.hpp"
#include "covey/client/backup/record_scan.hpp"
#include "covey/client/common/common_arguments.hpp"

#include <atomic>

namespace covey::client {

/// Limits the bytes per second of all threads that use it.
class shared_rate {
public:
  explicit shared_rate(uint32_t mb_per_s)
    : bytes_per_s_(uint64_t{mb_per_s} << 20) {}

  /// Sleeps until this many bytes more are due.
  void spend(uint64_t bytes);

private:
  using clock = std::chrono::steady_clock;

  uint64_t bytes_per_s_;
  std::mutex mutex_;
  clock::time_point due_ = clock::now();
};

/// The options of a backup's requests to one keyspace.
request_options backup_requests(const common_arguments& opts,
                                const std::string& keyspace);

/// Reads several ranges at once. Failures throw `backup_error`.
class keyspace_copy {
public:
  struct source {
    client& kv;
    request_options how;
    const wire::KeyspaceStatus& settings;
    /// Null unless the keyspace is linearizable.
    partition_snapshots* snapshots;
    shared_rate& rate;
  };

  /// In a point, a changed collection has all its parts, so that a standby can
  /// apply the point alone, and no file is empty.
  keyspace_copy(source from, part_target to, bool is_point)
    : from_(std::move(from)), to_(std::move(to)), is_point_(is_point) {}

  /// Reads all keys, and writes how they differ from `base`, which may be
  /// empty.
  backup_keyspace scan(const backup_chain& base);
  /// Reads only the keys at the sorted `places`. The result counts those that
  /// exist, and has deletions for the others.
  backup_keyspace read(std::vector<std::string> places);

  /// The size and name of the largest key that was read.
  const std::pair<uint64_t, std::string>& largest_key() const {
    return largest_;
  }

private:
  record_scan::source whole_keyspace() const;
  backup_keyspace copy_all(std::vector<record_scan::source> ranges,
                           const backup_chain& base);
  std::vector<backup_part> copy(record_scan::source range, size_t number,
                                const backup_chain& base);

  source from_;
  part_target to_;
  bool is_point_;
  std::atomic<uint64_t> keys_{0};
  std::atomic<uint64_t> bytes_{0};
  std::atomic<bool> has_failed_{false};
  std::mutex mutex_;
  std::pair<uint64_t, std::string> largest_;
};

} // namespace covey::client
