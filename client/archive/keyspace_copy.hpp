// Copies a keyspace, or its changes, from the cluster to the files of a backup.

#pragma once

#include "covey/client/archive/key_changes.hpp"
#include "covey/client/backup/manifest.hpp"
#include "covey/client/backup/part_writer.hpp"
#include "covey/client/backup/record_scan.hpp"
#include "covey/client/common/common_arguments.hpp"

#include <atomic>

namespace covey::client {

/// Limits the bytes per second of all threads that use it.
class shared_rate {
public:
  /// The rate is `mb_per_s` divided by `divisor`.
  explicit shared_rate(uint32_t mb_per_s, uint32_t divisor = 1)
    : bytes_per_s_((uint64_t{mb_per_s} << 20) / divisor) {}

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

/// Reads several ranges at once. Failures throw `tool_error`.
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

  /// In a point, a changed collection has all its parts or a patch, so that a
  /// standby can apply the point alone, and no file is empty.
  keyspace_copy(source from, part_target to, bool is_point)
    : from_(std::move(from)), to_(std::move(to)), is_point_(is_point) {}

  /// Reads all keys, and writes how they differ from `base`, which may be
  /// empty.
  backup_keyspace scan(const backup_chain& base);
  /// Reads only the changed keys, and has deletions for those that are absent.
  /// It may be called again with later places. The result has the files of this
  /// call, and counts the existing keys of all calls.
  backup_keyspace read(const key_changes::batch& changes);

  uint64_t bytes_read() const {
    return bytes_;
  }
  /// Of the keys of a leaderless keyspace that were read, those that never
  /// expire.
  uint64_t lasting_keys() const {
    return lasting_keys_;
  }
  /// The size and name of the largest key that was read.
  const std::pair<uint64_t, std::string>& largest_key() const {
    return largest_;
  }

private:
  /// What one thread copies to files of its own.
  struct task {
    /// Nothing if the task has only patches.
    std::optional<record_scan::source> range;
    std::deque<const key_changes::batch::value_type*> patches{};
  };

  record_scan::source whole_keyspace() const;
  backup_keyspace copy_all(std::vector<task> tasks, const backup_chain& base);
  std::vector<backup_part> copy(task x, size_t number,
                                const backup_chain& base);
  /// Copies the task's patches before `end`, or all if that is empty.
  void copy_patches(task& x, const std::string& end, part_writer& out);

  source from_;
  part_target to_;
  bool is_point_;
  size_t started_tasks_ = 0;
  std::atomic<uint64_t> keys_{0};
  std::atomic<uint64_t> lasting_keys_{0};
  std::atomic<uint64_t> bytes_{0};
  std::atomic<bool> has_failed_{false};
  std::mutex mutex_;
  std::pair<uint64_t, std::string> largest_;
};

} // namespace covey::client
