// Takes the points of one keyspace (docs/internals/design/backups.md).

#pragma once

#include "covey/client/archive/changed_keys.hpp"
#include "covey/client/archive/leftover_snapshots.hpp"
#include "covey/client/archive/point_checker.hpp"

namespace covey::client {

/// One thread uses it. All lasting state is in the archive.
class point_taker {
public:
  point_taker(archive_context& context, const std::string& keyspace);
  ~point_taker();
  point_taker(const point_taker&) = delete;
  point_taker& operator=(const point_taker&) = delete;

  /// Call it before each `take`. It reads the newest point at the start, after
  /// a failure and for each check of the chain, so an unreachable store keeps
  /// all work from the cluster.
  void load();
  /// Adds a point if keys have changed, one is due, or it `is_forced`. Throws
  /// `tool_error`.
  void take(bool is_forced);
  point_checker& checker() {
    return checker_;
  }

  /// Its number is 0 before the first point.
  const backup_manifest& newest() const {
    return newest_;
  }
  /// The latest time at which that point was known to have all writes.
  uint64_t current_ms() const {
    return current_ms_;
  }
  /// Points after the newest one are missing, and no new one is stored yet.
  bool has_lost_points() const {
    return has_lost_points_;
  }
  /// The time from `current_ms` to the next scan of a leaderless keyspace. 0
  /// for a linearizable one.
  uint64_t scan_period_ms() const;
  /// The shortest of the last few times that pinning took, during which writes
  /// may wait.
  uint64_t cut_ms() const {
    return std::min({cuts_ms_[0], cuts_ms_[1], cuts_ms_[2]});
  }

private:
  /// What a point has read from the cluster.
  struct reading {
    uint64_t keys = 0;
    uint64_t bytes = 0;
  };

  void turn_feed_on() const;
  backup_manifest next_point(const wire::StatusReply& status) const;
  void set_time(backup_manifest& next, uint64_t time_ms) const;
  std::unique_ptr<changed_keys>
  changes_after(const backup_manifest& point) const;
  /// Whether the newest point can stand for `next`, which has no changes.
  bool is_redundant(const backup_manifest& next) const;
  bool is_scan_due() const;
  /// Takes a point without a change feed.
  void take_by_scan(backup_manifest& next, bool is_forced);
  void take_linearizable(backup_manifest& next, bool is_forced);
  /// Tries to release what this or an earlier archiver has left.
  void release_leftovers(const wire::KeyspaceStatus& settings);
  /// Sets the point's time and cursor, and reads the feed up to that.
  std::unique_ptr<partition_snapshots> pin(backup_manifest& next,
                                           changed_keys& changes);
  /// The ID of the snapshot that follows the point with this number and time.
  uint64_t snapshot_after(uint64_t number, uint64_t time_ms) const;
  backup_keyspace scan(keyspace_copy& copy, const backup_manifest& next);
  backup_keyspace read_changes(keyspace_copy& copy, key_changes& changes,
                               std::optional<uint64_t> counted);
  /// Returns false if `write_files` declines.
  bool store(backup_manifest& next,
             const point_series::file_writer& write_files);

  archive_context& context_;
  request_options how_;
  point_series series_;
  /// It outlives `checker_`, whose comparison holds a snapshot.
  leftover_snapshots leftovers_;
  point_checker checker_;
  backup_manifest newest_;
  uint64_t current_ms_ = 0;
  bool has_lost_points_ = false;
  /// If set, it has some of the changes since `newest_`.
  std::unique_ptr<changed_keys> early_changes_;
  /// False after a failure, which may have left a point.
  bool is_loaded_ = false;
  /// This object has stored `newest_`, and has not used the snapshot after it.
  bool is_snapshot_unused_ = false;
  bool has_recalled_snapshots_ = false;
  /// How long the last two scans of a leaderless keyspace took. The shorter one
  /// counts, because a scan that has waited for a node says little about the
  /// next.
  std::array<uint64_t, 2> scans_ms_{};
  /// The partitions' count minus the keys that the last scan found. It is not 0
  /// for a while after a forced recovery.
  uint64_t miscounted_keys_ = 0;
  reading read_;
  std::array<uint64_t, 3> cuts_ms_{};
};

} // namespace covey::client
