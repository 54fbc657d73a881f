#include "covey/core/raft/replication.hpp"

namespace covey::core::raft {

namespace {

/// With the default options, a rest lasts from 3 s to 6.4 minutes.
constexpr uint32_t max_rest_doublings = 7;

/// The entries after `after` and up to `last` that fit into one message.
std::vector<entry> entries_for_message(const group_state& group, uint64_t after,
                                       uint64_t last) {
  std::vector<entry> result;
  for (auto i = after + 1; i <= last; ++i) {
    if (!result.empty()
        && group.entries.bytes_between(after, i) > group.settings.message_bytes)
      break;
    add_to_batch(result, group.entries.at(i));
  }
  return result;
}

} // namespace

replication::replication(voter_id to, const group_state& group,
                         uint64_t& streams)
  : to_(to), stream_(++streams), window_start_(group.entries.last_index()),
    sent_(window_start_) {}

bool replication::is_caught_up(const group_state& group) const {
  return !sends_snapshot() && contact_ == contact::heard && match_ > 0
         && match_ >= group.entries.base().index
         && group.entries.bytes_between(match_, group.entries.last_index())
              <= group.settings.window_bytes;
}

void replication::heard(uint64_t round) {
  silent_ticks_ = 0;
  contact_ = contact::heard;
  round_ = std::max(round_, round);
}

void replication::note_disk(disk_state x, const options& settings) {
  if (x == disk_state::exhausted && !is_exhausted())
    rest_ticks_ = settings.rebalance_ticks
                  << std::min(rests_++, max_rest_doublings);
  disk_ = x;
}

void replication::resume_after(uint64_t index) {
  state_ = state::entries;
  window_start_ = sent_ = index;
}

void replication::on_reply(const append_reply& x, const group_state& group) {
  if (x.match > group.entries.last_index())
    return;
  heard(x.round);
  draining_ = x.draining;
  note_disk(x.disk, group.settings);
  match_ = std::max(match_, x.match);
  if (state_ == state::step_sent && x.stream == stream_) {
    resume_after(snapshot_index_);
    rest_ticks_ = 0;
  }
  window_start_ = std::max(window_start_, match_);
  sent_ = std::max(sent_, match_);
}

void replication::on_refusal(const append_refusal& x, group_state& group,
                             uint64_t& streams) {
  heard(x.round);
  if (x.needs_snapshot)
    note_disk(x.disk, group.settings);
  // A replica that has kept an outdated copy cannot report that it has room
  // again. It reports its disk once it gets a snapshot.
  else if (is_exhausted() && sends_snapshot())
    disk_ = disk_state::full;
  // The acknowledgement of the last step in flight decides what comes next.
  if (x.stream >= first_step_)
    step_ticks_ = 0;
  if (x.stream != stream_)
    return;
  stream_ = ++streams;
  auto base = group.entries.base().index;
  if (!x.needs_snapshot && x.refused_index > base) {
    match_ = std::min(match_, x.index);
    resume_after(std::min(x.index, group.entries.last_index()));
    return;
  }
  state_ = state::step_due;
  match_ = 0;
  auto resumes = x.needs_snapshot && x.era == group.era()
                 && x.index <= group.entries.last_index();
  snapshot_from_ = snapshot_index_ = resumes ? x.index : 0;
  cursor_ = resumes ? x.cursor : std::string{};
  // The no-op of this leader may need this replica's acknowledgement, so the
  // snapshot cannot wait for that to advance the commit index.
  if (!is_planted(group.settings.planted, planted_bug::snapshot_after_noop))
    group.commit = std::max(group.commit, snapshot_index_);
}

void replication::tick(const options& settings, uint64_t& streams) {
  // A lost replica must stay so when the timeout rises.
  silent_ticks_ = silent_ticks_ < settings.timeout_ticks() - 1
                    ? silent_ticks_ + 1
                    : UINT32_MAX;
  if (!is_responsive(settings))
    contact_ = contact::lost;
  rest_ticks_ -= should_rest() ? 1 : 0;
  if (state_ == state::step_sent && ++step_ticks_ > settings.timeout_ticks()) {
    // The refusal of the next heartbeat says where the replica stands.
    stream_ = ++streams;
    resume_after(snapshot_index_);
  }
}

void replication::send(const append_request& header, bool heartbeat,
                       uint64_t last, group_state& group) {
  const auto& log = group.entries;
  sent_ = std::max(sent_, log.base().index);
  auto may_send = [&] {
    return !sends_snapshot() && is_responsive(group.settings) && sent_ < last
           && log.bytes_between(window_start_, sent_)
                < group.settings.window_bytes;
  };
  for (; heartbeat || may_send(); heartbeat = false) {
    auto request = header;
    // The refusal of a heartbeat must not trigger a second snapshot step.
    request.stream = sends_snapshot() ? 0 : stream_;
    request.previous_index = sent_;
    request.previous_term = log.term_at(sent_);
    if (may_send())
      request.entries = entries_for_message(group, sent_, last);
    sent_ += request.entries.size();
    group.send(to_, std::move(request));
  }
}

void replication::send_snapshot_steps(group_state& group, uint64_t& streams) {
  const auto& log = group.entries;
  if (!is_step_due() || group.applied < snapshot_index_
      || group.is_between_pieces()
      || log.config_at(group.applied).era != group.era())
    return;
  state_ = state::step_sent;
  step_ticks_ = 0;
  first_step_ = streams + 1;
  if (cursor_.empty() || snapshot_index_ < log.base().index) {
    cursor_.clear();
    snapshot_from_ = snapshot_index_ = group.applied;
  }
  // With a smaller window than `send` has, writes that the replica could follow
  // would leave no room for pages.
  while (!send_snapshot_step(group, streams))
    if (log.bytes_between(snapshot_from_, snapshot_index_)
        >= group.settings.window_bytes)
      break;
}

bool replication::send_snapshot_step(group_state& group, uint64_t& streams) {
  const auto& log = group.entries;
  snapshot_step step;
  step.stream = stream_ = ++streams;
  auto to = group.applied;
  if (!cursor_.empty()) {
    step.from_index = snapshot_index_;
    step.cursor = cursor_;
    step.entries = entries_for_message(group, snapshot_index_, group.applied);
    for (auto& x : step.entries)
      if (x.is_piece)
        x = log.decided_piece(x.index);
    to = snapshot_index_ + step.entries.size();
    if (is_planted(group.settings.planted, planted_bug::pages_without_entries))
      step.entries.clear();
  }
  step.to = {to, log.term_at(to), log.config_at(to)};
  step.has_page = to == group.applied;
  snapshot_index_ = to;
  group.send(to_, std::move(step));
  return to == group.applied;
}

} // namespace covey::core::raft
