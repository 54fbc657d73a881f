// Publishes the views of a host's leaders.

#pragma once

#include "covey/actors/linearizable/applied_rows.hpp"
#include "covey/actors/node/clients/published_views.hpp"
#include "covey/core/linearizable/view_source.hpp"

namespace covey {

/// The part of the views that all leaders of a host share.
class row_publisher {
public:
  /// Both references outlive the publisher.
  row_publisher(host_views& views, const applied_rows& rows,
                core::raft::planted_bug planted)
    : views_(views), rows_(rows), planted_(planted) {}
  ~row_publisher();
  row_publisher(const row_publisher&) = delete;
  row_publisher& operator=(const row_publisher&) = delete;

  /// Call it after entries were applied, before anything is sent that follows
  /// from them, and soon after a write-out has begun or ended.
  void publish();

private:
  host_views& views_;
  const applied_rows& rows_;
  core::raft::planted_bug planted_;
  /// Only for a planted bug.
  std::shared_ptr<const core::row_snapshot> withheld_;
};

/// One leader's part. It lasts for one term.
class view_publisher {
public:
  /// `views` outlives the publisher.
  view_publisher(host_views& views, core::partition_id id, uint32_t space)
    : views_(views), id_(id), space_(space) {}
  ~view_publisher() {
    withdraw();
  }
  view_publisher(const view_publisher&) = delete;
  view_publisher& operator=(const view_publisher&) = delete;

  uint64_t leadership() const {
    return leadership_;
  }
  /// Null while there is no view.
  const view_terms* terms() const {
    return terms_.get();
  }
  /// The published rows must have all entries that the basis depends on.
  void publish(core::read_basis basis, bool needs_round);
  /// Call it before the host applies or sends what makes the view wrong.
  void withdraw();

  /// Reads beside the leader have found the keys with these hashes.
  void note_keys(std::vector<uint64_t>& keys);
  /// Tells the executor about the reads since the last call.
  void report_usage(core::view_source& to);

private:
  host_views& views_;
  core::partition_id id_;
  uint32_t space_;
  uint64_t leadership_ = host_views::new_leadership();
  std::shared_ptr<const view_terms> terms_;
  /// Null until there is a view whose reads have something to report.
  std::shared_ptr<guarded<core::read_usage>> usage_;
};

} // namespace covey
