#include "covey/core/raft/follower.hpp"

namespace covey::core::raft {

position follower::last() const {
  if (missing_
      && !is_planted(group_.settings.planted, planted_bug::forget_position))
    return missing_->last;
  return group_.entries.last();
}

void follower::set_disk(disk_state x) {
  disk_ = x;
  if (x == disk_state::exhausted)
    abandon_snapshot();
  // The leader may be asleep.
  session_.reply_due
    = session_.reply_due || (session_.leader != 0 && !missing_);
}

void follower::begin_term() {
  session_ = {};
}

void follower::follow(voter_id from, uint64_t stream, uint64_t round) {
  session_.leader = from;
  session_.stream = std::max(session_.stream, stream);
  session_.round = std::max(session_.round, round);
}

void follower::refuse(uint64_t stream, uint64_t refused_index, uint64_t index) {
  append_refusal x{group_.era(),  stream, session_.round,
                   refused_index, index,  missing_.has_value(),
                   cursor_};
  if (missing_) {
    x.index = cursor_.empty() ? missing_->floor : snapshot_index_;
    x.disk = disk_;
  }
  group_.send(session_.leader, std::move(x));
}

void follower::verify(uint64_t index, uint64_t commit) {
  session_.verified = std::max(session_.verified, index);
  group_.commit = std::max(group_.commit, std::min(commit, session_.verified));
}

void follower::truncate_after(uint64_t index) {
  COVEY_CHECK(index >= group_.commit);
  group_.entries.truncate_after(index);
  // Only a leader that has forgotten its log replaces its own entries.
  session_.verified = std::min(session_.verified, index);
  group_.durable = std::min(group_.durable, index);
  truncated_after_ = std::min(truncated_after_, index);
}

void follower::discard(uint64_t era, uint64_t floor) {
  if (missing_ && era == group_.era())
    floor = std::max(floor, missing_->floor);
  missing_ = missing_copy{last(), floor};
  group_.entries.reset({0, 0, {era, 0, {}, {}}});
  group_.commit = group_.applied = group_.durable = 0;
  truncated_after_ = trim_ = 0;
  session_.verified = session_.acknowledged = 0;
  session_.reply_due = false;
  cursor_.clear();
  changes_ = {true, {}};
}

bool follower::on_append(voter_id from, append_request& x) {
  auto new_round = x.round > session_.round;
  follow(from, x.stream, x.round);
  if (missing_ || x.era != group_.era()) {
    // Refusing index 0 asks for a snapshot.
    refuse(x.stream, 0, 0);
    return false;
  }
  auto& log = group_.entries;
  if (!group_.has_entry(x.previous_index, x.previous_term)) {
    refuse(x.stream, x.previous_index,
           x.previous_index > log.last_index() ? log.last_index()
                                               : group_.commit);
    return false;
  }
  for (auto& item : x.entries) {
    if (group_.has_entry(item.index, item.term))
      continue;
    if (item.index <= log.last_index())
      truncate_after(item.index - 1);
    log.append(std::move(item));
  }
  verify(x.previous_index + x.entries.size(), x.commit);
  trim_ = std::max(trim_, x.trim);
  session_.reply_due = session_.reply_due || new_round || x.entries.empty();
  return true;
}

void follower::on_snapshot_step(voter_id from, snapshot_step& x) {
  follow(from, x.stream, 0);
  auto era = x.to.config.era;
  auto same_era = era == group_.era();
  auto has_it
    = is_planted(group_.settings.planted, planted_bug::compare_positions)
        ? !(last() < position{era, x.to.term, x.to.index})
        : group_.has_entry(x.to.index, x.to.term);
  if (!missing_ && same_era && has_it
      && !is_planted(group_.settings.planted, planted_bug::late_snapshot)) {
    verify(x.to.index, x.to.index);
    session_.reply_due = true;
    return;
  }
  auto begins = x.cursor.empty();
  auto fits = begins ? !missing_ || !same_era || x.to.index >= missing_->floor
                     : same_era && x.cursor == cursor_
                         && x.from_index == snapshot_index_;
  auto stream = x.stream;
  if (!fits) {
    refuse(stream, 0, 0);
    return;
  }
  if (begins)
    discard(era, x.to.index);
  snapshot_index_ = x.to.index;
  if (x.has_page)
    cursor_ = x.next_cursor;
  if (cursor_.empty()) {
    missing_.reset();
    group_.entries.reset(x.to);
    group_.applied = x.to.index;
    verify(x.to.index, x.to.index);
  } else {
    refuse(stream, 0, 0);
  }
  changes_.steps.push_back(std::move(x));
}

void follower::on_retirement(const retirement& x) {
  const auto& at = x.committed;
  // A longer log shows that the notice is late: the replica was added again.
  auto continues = at.era == group_.era() && group_.has_entry(at.index, at.term)
                   && group_.entries.last_index() > at.index;
  if (!missing_ && !continues && at.era >= group_.era()
      && (!group_.wanted.includes(group_.self)
          || disk_ == disk_state::exhausted))
    discard(at.era, at.index);
  else if (disk_ == disk_state::exhausted)
    abandon_snapshot();
}

void follower::abandon_snapshot() {
  if (is_receiving_snapshot())
    discard(group_.era(), 0);
}

void follower::start_empty() {
  discard(group_.era(), 0);
  missing_.reset();
}

void follower::flush() {
  auto match
    = is_planted(group_.settings.planted, planted_bug::ack_before_flush)
        ? session_.verified
        : std::min(session_.verified, group_.durable);
  if (!session_.reply_due && match <= session_.acknowledged)
    return;
  session_.reply_due = false;
  session_.acknowledged = match;
  group_.send(session_.leader, append_reply{session_.stream, session_.round,
                                            match, group_.draining, disk_});
}

} // namespace covey::core::raft
