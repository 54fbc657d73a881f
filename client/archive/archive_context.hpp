// What the threads of `covey backup --follow` share.

#pragma once

#include "covey/client/archive/backup_location.hpp"
#include "covey/client/archive/keyspace_copy.hpp"

#include <functional>

namespace covey::client {

/// An idle keyspace gets a point this often.
inline constexpr uint64_t idle_point_period_ms = 300'000;
/// A point is overdue this long after three intervals.
inline constexpr uint64_t point_grace_ms = 60'000;

/// Returns false after an interrupt, and true once `wakes` is true or the time
/// has passed.
bool sleep_unless_interrupted(uint64_t ms,
                              const std::function<bool()>& wakes = {});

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
  void forget(const std::string& task);
  /// Empty if no task is failing.
  std::string first();

private:
  std::string command_;
  std::mutex mutex_;
  std::map<std::string, std::string> errors_;
};

/// Thread-safe.
class archive_context {
public:
  archive_context(const backup_arguments& given, client& cluster)
    : opts(given), kv(cluster), location(given.location),
      rate(given.rate_mb_per_s) {}

  /// Throws if the nodes are not those of the archive. The empty keyspaces of a
  /// rebuilt cluster must not become the newest point.
  wire::StatusReply describe();
  void expect_cluster(uint64_t id) {
    cluster_id_ = id;
  }
  /// Valid after `describe`. If this machine's clock and the cluster's differ,
  /// it follows the one that has not jumped, and at first the cluster's.
  uint64_t now_ms() const;
  /// The earlier of those times, so that one wrong clock deletes nothing.
  uint64_t earliest_now_ms() const;

  const backup_arguments& opts;
  client& kv;
  backup_location location;
  shared_rate rate;
  problem_list problems{"backup"};

private:
  void choose_clock(int64_t cluster_lead_ms);

  std::atomic<uint64_t> cluster_id_{0};
  /// From the steady clock.
  std::atomic<std::chrono::microseconds> offset_{};
  std::atomic<std::chrono::microseconds> earliest_offset_{};
};

} // namespace covey::client
