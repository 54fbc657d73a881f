// One run of `covey repair`: a session for each peer and replication group.

#pragma once

#include "covey/actors/repair/repair_session.hpp"

namespace covey {

class manual_repair {
public:
  /// The slot range of `in` must be valid.
  manual_repair(repair_context& cx, const wire::RepairRequest& in);

  /// The next session, unless it must wait. Skips peers that stay unreachable.
  std::optional<core::repair_task> next();
  /// The session for the task from `next` has ended, with an error or without.
  void ended(const repair_session& session, errc error);
  /// The progress of the sessions that have ended.
  wire::RepairReply poll();
  bool is_abandoned() const {
    return cx_.now_ms() >= polled_ms_ + cx_.config.command_patience_ms;
  }
  bool done() const {
    return totals_.done();
  }

  const uint64_t run;

private:
  repair_context& cx_;
  core::slot_range range_;
  uint64_t started_ms_ = cx_.now_ms();
  uint64_t polled_ms_ = started_ms_;
  /// The last job is next.
  std::vector<core::group_and_peer> jobs_;
  wire::RepairReply totals_;
  uint64_t not_before_ms_ = 0;
  /// Since when the peer of the next job has been busy; 0 if it is not.
  uint64_t busy_since_ms_ = 0;
};

} // namespace covey
