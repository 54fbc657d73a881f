// Checks that the points of one keyspace can be restored, and are right
// (docs/internals/design/backups.md#checks).

#pragma once

#include "covey/client/archive/archive_context.hpp"
#include "covey/client/archive/content_comparison.hpp"

namespace covey::client {

/// The thread that takes the points uses it. The progress of a comparison is
/// stored in the points.
class point_checker {
public:
  /// What the next point must be, in rising order.
  enum class repair : uint8_t {
    none,
    /// It reads the whole keyspace, and stores the difference.
    scan,
    /// It depends on no earlier point.
    new_chain,
  };

  point_checker(archive_context& context, request_options how,
                const point_series& series)
    : context_(context), how_(std::move(how)), series_(series) {}
  ~point_checker();
  point_checker(const point_checker&) = delete;
  point_checker& operator=(const point_checker&) = delete;

  /// Logs a fault, shows it to monitoring, and asks for its repair.
  void report(const std::string& fault, repair wanted);
  repair wanted_repair() const {
    return repair_;
  }
  void start_new_chain() {
    repair_ = repair::new_chain;
  }

  bool is_chain_check_due() const;
  /// Reads the manifests that the point needs, and lists their files.
  void check_chain(uint64_t number);

  /// Adds the outcome of a comparison that has ended to `next`. Returns whether
  /// that point should be taken even if no key has changed.
  bool prepare(backup_manifest& next);
  /// Call it before a point is stored that has read the whole keyspace.
  void note_scan(backup_manifest& next);
  /// Call it after each stored point. `snapshot` is null unless the point has
  /// one, and is kept if a comparison is due.
  void note_point(const backup_manifest& point,
                  std::unique_ptr<partition_snapshots> snapshot);
  /// The ID of the snapshot that a comparison has kept, or 0.
  uint64_t kept_snapshot() const {
    return comparison_ ? compared_snapshot_ : 0;
  }

private:
  using clock = std::chrono::steady_clock;

  bool is_comparison_due(const backup_manifest& point) const;
  void finish_comparison();

  archive_context& context_;
  request_options how_;
  const point_series& series_;
  repair repair_ = repair::none;
  clock::time_point chain_checked_{};
  std::optional<content_comparison> comparison_;
  uint64_t compared_snapshot_ = 0;
  /// The point of the last comparison, with its outcome once that has ended.
  backup_point compared_;
  /// `compared_` has an outcome that no stored point has.
  bool has_outcome_ = false;
  bool has_difference_ = false;
  /// A comparison that failed, or reached its limit, rests until then.
  clock::time_point not_before_{};
  uint64_t started_ms_ = 0;
};

} // namespace covey::client
