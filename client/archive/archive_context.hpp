// What the threads of `covey backup --follow` share.

#pragma once

#include "covey/client/archive/backup_location.hpp"
#include "covey/client/archive/keyspace_copy.hpp"
#include "covey/client/archive/point_times.hpp"

#include <functional>

namespace covey::client {

/// Tells the cluster's monitoring the state of its archiver or standby.
void announce_points(const common_arguments& opts, client& kv,
                     const wire::BackupRecord::Points& x);

/// The current errors of the tasks of a service. Thread-safe.
class problem_list {
public:
  explicit problem_list(std::string command) : command_(std::move(command)) {}

  /// Runs `work`, and returns whether it has succeeded. Logs a new error, and
  /// the task's recovery.
  bool attempt(const std::string& task, const std::function<void()>& work);
  /// Logs a fault that is being repaired. It counts as an error for an hour, so
  /// that monitoring sees it.
  void note(const std::string& task, const std::string& fault);
  void forget(const std::string& task);
  /// Empty if no task is failing.
  std::string first();

private:
  std::string command_;
  std::mutex mutex_;
  std::map<std::string, std::string> errors_;
  std::string noted_;
  std::chrono::steady_clock::time_point noted_until_;
};

/// Thread-safe.
class archive_context {
public:
  archive_context(const backup_arguments& given, client& cluster)
    : opts(given), kv(cluster), location(given.location),
      rate(given.rate_mb_per_s), comparison_rate(given.rate_mb_per_s, 4) {}

  /// Throws if the nodes are not those of the archive. The empty keyspaces of a
  /// rebuilt cluster must not become the newest point.
  wire::StatusReply describe();
  /// Throws if the location has been swapped for another cluster's. Call it
  /// before writing or deleting; it usually takes one request.
  void check_location();
  void expect_cluster(uint64_t id) {
    cluster_id_ = id;
  }
  /// Valid after `describe`. If this machine's clock and the cluster's differ,
  /// it follows the one that has not jumped, and at first the cluster's.
  uint64_t now_ms() const;
  /// The earlier of those times, so that one wrong clock deletes nothing. It
  /// follows a jump of both only slowly.
  uint64_t earliest_now_ms() const;
  /// How often the archiver checks that its newest points can be restored.
  std::chrono::seconds check_period() const;
  /// Notes how long the last scan of a leaderless keyspace took, and returns
  /// the time from its start to that of the next one.
  uint64_t scan_period_ms(const std::string& keyspace, uint64_t took_ms);
  void forget_scans(const std::string& keyspace);

  const backup_arguments& opts;
  client& kv;
  backup_location location;
  shared_rate rate;
  shared_rate comparison_rate;
  problem_list problems{"backup"};

private:
  void choose_clock(int64_t cluster_lead_ms);

  /// That of the location's owner.
  std::atomic<uint64_t> cluster_id_{0};
  /// That of the nodes, or 0 if they have none yet.
  std::atomic<uint64_t> own_id_{0};
  /// From the steady clock.
  std::atomic<std::chrono::microseconds> offset_{};
  std::atomic<std::chrono::microseconds> earliest_offset_{};
  std::atomic<std::chrono::microseconds> chosen_at_{};
  std::mutex scans_mutex_;
  std::map<std::string, uint64_t> scans_ms_;
};

} // namespace covey::client
