// Turns membership requests into epoch changes, and outcomes into replies.

#pragma once

#include "covey/actors/admin/cluster_snapshot.hpp"
#include "covey/actors/node/planted_bug.hpp"
#include "covey/core/cluster/changes/replacement_pace.hpp"
#include "covey/core/cluster/changes/vacancies.hpp"
#include "covey/messages/client.pb.h"

#include <optional>

namespace covey {

/// Tracks reusable entries of the member table, and throttles nodes that keep
/// rejoining. Times are on a monotonic clock.
class member_planner {
public:
  explicit member_planner(const core::replacement_pace_config& pace = {},
                          planted_bug planted = planted_bug::none)
    : replacements_(pace), planted_(planted) {}

  /// Must be called for each new view.
  void adopt(const cluster_snapshot& cluster, uint64_t now_ms);
  /// A joining node retries after `unavailable` and exits on `change_refused`.
  change_plan plan(const wire::MemberRequest& in,
                   const cluster_snapshot& cluster, uint64_t now_ms) const;
  /// How many more members the member table can hold.
  size_t free_entries(const cluster_snapshot& cluster) const;

private:
  /// The entry for the next new member. None: append to the table.
  std::optional<core::vacancy>
  reusable_entry(const cluster_snapshot& cluster) const;

  core::vacancies vacancies_;
  core::replacement_pace replacements_;
  planted_bug planted_;
  size_t table_size_ = 0;
};

wire::MemberReply describe_member_change(const wire::MemberRequest& in,
                                         const epoch_outcome& outcome,
                                         uint64_t seed_hash,
                                         const core::cluster_space& space);

} // namespace covey
