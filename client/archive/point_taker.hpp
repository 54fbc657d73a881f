// Takes the points of one keyspace (docs/internals/design/backups.md).

#pragma once

#include "covey/client/archive/archive_context.hpp"
#include "covey/client/archive/point_series.hpp"

namespace covey::client {

/// One thread uses it. All lasting state is in the archive.
class point_taker {
public:
  point_taker(archive_context& context, const std::string& keyspace)
    : context_(context), how_(backup_requests(context.opts, keyspace)),
      series_(context.location, keyspace) {}

  /// Call it before each `take`. It reads the newest point at the start and
  /// after a failure, so an unreachable store keeps all work from the cluster.
  void load();
  /// Adds a point if keys have changed, one is due, or it `is_forced`. Throws
  /// `backup_error`.
  void take(bool is_forced);
  /// The next point will depend on no earlier one.
  void start_new_chain() {
    needs_full_ = true;
  }

  /// Its number is 0 before the first point.
  const backup_manifest& newest() const {
    return newest_;
  }
  /// The shortest of the last few times that pinning took, during which writes
  /// may wait.
  uint64_t cut_ms() const {
    return std::min({cuts_ms_[0], cuts_ms_[1], cuts_ms_[2]});
  }

private:
  void turn_feed_on() const;
  backup_manifest next_point(const wire::StatusReply& status) const;
  void set_time(backup_manifest& next, uint64_t time_ms) const;
  void take_linearizable(backup_manifest& next, bool is_forced);
  /// The ID of the snapshot that follows `newest_`.
  uint64_t next_snapshot() const;
  backup_keyspace scan(keyspace_copy& copy, const backup_manifest& next);
  void store(backup_manifest& next,
             const point_series::file_writer& write_files);

  archive_context& context_;
  request_options how_;
  point_series series_;
  backup_manifest newest_;
  /// False after a failure, which may have left a point.
  bool is_loaded_ = false;
  /// No process has used `next_snapshot` yet.
  bool is_snapshot_unused_ = false;
  bool needs_full_ = context_.opts.full;
  uint64_t keys_read_ = 0;
  std::array<uint64_t, 3> cuts_ms_{};
};

} // namespace covey::client
