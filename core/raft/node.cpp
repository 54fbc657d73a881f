#include "covey/core/raft/node.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/base/spare_batches.hpp"

#include <algorithm>

namespace covey::core::raft {

namespace {

/// Bounds the deletes of one transaction.
constexpr uint64_t max_trimmed_entries = 1024;

bool needs_recovery(const group_state& group, const follower& copy) {
  const auto& wanted = group.wanted;
  return wanted.recovery_era > group.era()
         && (!copy.missing() || wanted.includes(group.self))
         && !group.entries.config().has_quorum([&](voter_id id) {
              return contains(wanted.survivors, id);
            });
}

/// A replica campaigns even outside its own configuration, because a learner
/// with the newest log could otherwise block every election.
bool may_campaign(const group_state& group, const follower& copy) {
  if (is_planted(group.settings.planted, planted_bug::only_voters_campaign)
      && !group.entries.config().has_voter(group.self))
    return false;
  return !group.draining && (!copy.missing() || needs_recovery(group, copy));
}

/// Pieces wait until the entry that decides them is committed and `stored`, so
/// that a restart can finish an operation that is partly applied.
void apply_committed(group_state& group, uint64_t stored, bool may_apply_piece,
                     output& out) {
  const auto& log = group.entries;
  for (; group.applied < group.commit; ++group.applied) {
    const auto& next = log.at(group.applied + 1);
    if (!next.is_piece) {
      add_to_batch(out.committed, next);
      continue;
    }
    auto end = log.end_of_pieces(next.index);
    if (end > group.commit)
      return;
    auto is_void = log.is_abandoned(next.index)
                   && !is_planted(group.settings.planted,
                                  planted_bug::apply_abandoned_pieces);
    auto has_effects = !is_void && !next.is_fragment;
    if (end > stored
        || (has_effects && !std::exchange(may_apply_piece, false))) {
      out.has_unapplied_pieces = true;
      return;
    }
    add_to_batch(out.committed, is_void ? log.decided_piece(next.index)
                                        : log.joined_piece(next.index));
  }
}

/// How far one transaction stores the entries after `after`.
uint64_t end_of_slice(const log& entries, uint64_t after) {
  auto has_piece = false;
  for (; after < entries.last_index(); ++after)
    if (entries.at(after + 1).is_piece && std::exchange(has_piece, true))
      break;
  return after;
}

/// A piece waits until the one before it is durable, so that the syncs of other
/// partitions stay short. A committed one must not, because a replica with
/// unapplied pieces is told of no flush.
bool awaits_durable_piece(const group_state& group, uint64_t stored) {
  return group.entries.is_piece(stored) && group.entries.is_piece(stored + 1)
         && group.durable < stored && group.commit <= stored;
}

/// No replica that is worth waiting for needs the entries up to `unneeded`.
void trim_log(group_state& group, uint64_t unneeded, uint64_t stored_applied) {
  auto& log = group.entries;
  auto index = std::max(log.base().index, unneeded);
  auto limit = std::min(stored_applied, log.base().index + max_trimmed_entries);
  // Only the entry tells that the applied index lies between pieces.
  if (limit == group.applied && group.is_between_pieces())
    --limit;
  while (index < limit
         && log.bytes_between(index, group.applied)
              > group.settings.retained_bytes)
    ++index;
  log.trim_to(std::min(index, limit));
}

/// Whether a vote or a vote request waits for the disk.
template <class Writes>
bool has_unflushed_vote(const std::vector<message>& held,
                        const Writes& pending) {
  return !held.empty()
         || std::any_of(pending.begin(), pending.end(), [](const auto& x) {
              return !x.messages.empty();
            });
}

} // namespace

void write_state(byte_writer& out, const stored_state& x) {
  out.varint(x.term);
  out.u64(x.vote);
  out.varint(x.base.index);
  out.varint(x.base.term);
  write_configuration(out, x.base.config);
  out.varint(x.applied);
  out.u8(x.missing ? 1 : 0);
  if (const auto& m = x.missing)
    for (auto number : {m->last.era, m->last.term, m->last.index, m->floor})
      out.varint(number);
}

bool read_state(byte_reader& in, stored_state& x) {
  x.term = in.varint();
  x.vote = in.u64();
  x.base.index = in.varint();
  x.base.term = in.varint();
  if (!read_configuration(in, x.base.config))
    return false;
  x.applied = in.varint();
  x.missing.reset();
  if (in.u8() != 0)
    x.missing
      = missing_copy{{in.varint(), in.varint(), in.varint()}, in.varint()};
  return in.ok();
}

node::node(voter_id self, const options& settings, const stored_state& stored,
           std::vector<entry> entries, uint64_t seed)
  : follower_(group_, stored.missing),
    vote_(is_planted(settings.planted, planted_bug::forget_vote) ? 0
                                                                 : stored.vote),
    invariants_(stored.term, vote_), random_(seed) {
  group_.self = self;
  group_.settings = settings;
  group_.term = stored.term;
  group_.entries.reset(stored.base);
  for (auto& x : entries)
    group_.entries.append(std::move(x));
  group_.applied = stored.applied;
  group_.commit = group_.entries.end_of_pieces(stored.applied);
  group_.durable = group_.entries.last_index();
  stored_ = {stored.base.index, group_.durable, stored.applied};
  // A pre-vote disturbs nobody, so a restarted group need not wait.
  restart_timer(2);
}

void node::restart_timer(uint32_t min_ticks) {
  random_ = hash64({}, random_ + 1);
  auto spread = group_.settings.timeout_ticks() / 2 + 1;
  ticks_left_ = min_ticks + static_cast<uint32_t>(random_ % spread);
  // Fit replicas campaign first.
  if (group_.fitness_of(group_.self) != fitness::fit)
    ticks_left_ += spread;
  asleep_ = false;
}

void node::set_target(target wanted) {
  group_.wanted = std::move(wanted);
  wake();
  const auto& voters = group_.wanted.voters;
  if (!group_.wanted.includes(group_.self)) {
    asleep_ = false;
  } else if (leader_id_ == 0 && group_.term == 0 && !voters.empty()) {
    // A new group starts with its preferred leader.
    restart_timer(group_.settings.heartbeat_ticks * 2);
    if (voters.front() == group_.self && may_campaign(group_, follower_))
      start_campaign(true);
  }
}

void node::set_disk(disk_state x) {
  if (x == follower_.disk())
    return;
  follower_.set_disk(x);
  if (leader_)
    leader_->set_disk(x);
}

void node::drain() {
  group_.draining = true;
  campaign_.reset();
  wake();
}

void node::renew_term() {
  if (!leader_)
    return;
  // This is no failure that should begin a probation.
  auto lost = lost_leaderships_;
  if (may_campaign(group_, follower_))
    start_campaign(false);
  else
    enter_term(group_.term + 1);
  lost_leaderships_ = lost;
}

void node::wake() {
  if (leader_)
    leader_->wake();
}

bool node::is_asleep() const {
  if (leader_)
    return leader_->is_asleep();
  return asleep_
         || (leader_id_ == 0 && !may_campaign(group_, follower_)
             && !follower_.is_receiving_snapshot());
}

void node::peer_lost(voter_id peer) {
  wake();
  if (leader_ || peer != leader_id_
      || (asleep_
          && is_planted(group_.settings.planted, planted_bug::never_wake)))
    return;
  leader_id_ = 0;
  restart_timer(1);
}

void node::resign() {
  if (leader_ && !leader_->has_handed_over()
      && group_.entries.config().has_quorum([this](voter_id id) {
           return id != group_.self;
         }))
    ++lost_leaderships_;
  leader_.reset();
  campaign_.reset();
  leader_id_ = 0;
  asleep_ = false;
}

void node::enter_term(uint64_t term) {
  if (leader_ || asleep_)
    restart_timer(group_.settings.timeout_ticks());
  group_.term = term;
  // A sleeping follower that the new leader cannot reach would otherwise take
  // this node's heartbeats as proof that nothing has changed.
  if (leader_ && !leader_->has_handed_over())
    for (const auto& [id, replica] : leader_->replicas())
      group_.send(id, vote_reply{});
  resign();
  vote_ = 0;
  vote_changed_ = true;
  follower_.begin_term();
}

void node::tick(uint32_t round_trip_ms, const silence_excuse& excuses) {
  group_.settings.round_trip_ms = round_trip_ms;
  has_ticked_since_write_ = true;
  if (leader_) {
    if (!leader_->tick(excuses)) {
      resign();
      restart_timer(group_.settings.timeout_ticks());
    }
    return;
  }
  auto waits = leader_id_ != 0 ? excuses && excuses(leader_id_)
                               : has_unflushed_vote(held_, pending_);
  if (!asleep_ && !waits && --ticks_left_ == 0) {
    leader_id_ = 0;
    // The first timeout proves that the leader is gone; retries can be quick.
    restart_timer(group_.settings.timeout_ticks() / 2);
    if (!group_.wanted.includes(group_.self))
      follower_.abandon_snapshot();
    if (may_campaign(group_, follower_))
      start_campaign(true);
  }
}

void node::start_campaign(bool pre_vote) {
  auto recovery = needs_recovery(group_, follower_);
  if (!pre_vote) {
    enter_term(group_.term + 1);
    restart_timer(group_.settings.timeout_ticks());
    vote_ = group_.self;
    ++elections_;
  }
  std::optional<std::set<voter_id>> late_votes;
  if (campaign_ && campaign_->recovery == recovery)
    late_votes = campaign_->pre_vote ? campaign_->late_votes : campaign_->votes;
  campaign_ = campaign{pre_vote, recovery, {}, std::move(late_votes)};
  const auto& config = group_.entries.config();
  std::set<voter_id> receivers{config.voters.begin(), config.voters.end()};
  receivers.insert(config.outgoing.begin(), config.outgoing.end());
  // The target's leader can tell a former replica to retire.
  const auto& others
    = recovery ? group_.wanted.survivors : group_.wanted.voters;
  receivers.insert(others.begin(), others.end());
  receivers.erase(group_.self);
  vote_request request{pre_vote, recovery, !follower_.missing(),
                       follower_.last()};
  auto& queue = pre_vote ? group_.outbox : held_;
  for (auto id : receivers)
    queue.push_back({group_.self, id, group_.term, request});
  vote_reply own{pre_vote, recovery, true, group_.term};
  if (pre_vote)
    on_vote_reply(group_.self, own);
  else
    held_.push_back({group_.self, group_.self, group_.term, own});
}

void node::on_vote_request(const message& from, const vote_request& x) {
  auto complete = !follower_.missing();
  auto up_to_date = !(x.last < follower_.last());
  // A refounded group continues from the best copy that has rows. The position
  // of a discarded copy counts for nothing.
  if (x.recovery && !(x.complete && complete))
    up_to_date = !complete;
  auto granted = up_to_date && from.term >= group_.term;
  if (is_planted(group_.settings.planted, planted_bug::learner_never_votes))
    granted = granted && group_.entries.config().has_voter(group_.self);
  if (x.pre_vote) {
    if (leader_)
      leader_->on_campaign(from.from);
    else if (from.from == leader_id_ && from.term >= group_.term)
      peer_lost(leader_id_);
    // The election that waits for this disk may still succeed.
    granted
      = granted && leader_id_ == 0 && !has_unflushed_vote(held_, pending_);
    group_.send(from.from, vote_reply{true, x.recovery, granted, from.term});
    return;
  }
  granted = granted && (vote_ == 0 || vote_ == from.from);
  if (granted) {
    vote_ = from.from;
    vote_changed_ = true;
    campaign_.reset();
    restart_timer(group_.settings.timeout_ticks());
  } else if (campaign_ && !campaign_->pre_vote && from.term == group_.term) {
    // The vote is probably split, so a full timeout would be wasted.
    restart_timer(group_.settings.heartbeat_ticks);
  }
  held_.push_back({group_.self, from.from, group_.term,
                   vote_reply{false, x.recovery, granted, from.term}});
}

void node::on_vote_reply(voter_id from, const vote_reply& x) {
  if (!campaign_ || !x.granted || x.request_term != group_.term
      || x.recovery != campaign_->recovery)
    return;
  auto is_late = !x.pre_vote && campaign_->late_votes;
  if (x.pre_vote != campaign_->pre_vote && !is_late)
    return;
  auto& votes = is_late ? *campaign_->late_votes : campaign_->votes;
  votes.insert(from);
  auto has_voted = [&votes](voter_id id) {
    return votes.count(id) != 0;
  };
  const auto& survivors = group_.wanted.survivors;
  auto wins = x.recovery ? needs_recovery(group_, follower_)
                             && std::all_of(survivors.begin(), survivors.end(),
                                            has_voted)
                         : group_.entries.config().has_quorum(has_voted);
  if (!wins)
    return;
  if (x.pre_vote) {
    start_campaign(false);
    return;
  }
  campaign_.reset();
  if (x.recovery) {
    if (follower_.missing())
      follower_.start_empty();
    configuration sole{group_.wanted.recovery_era, 0, {group_.self}, {}};
    group_.entries.append({group_.entries.last_index() + 1,
                           group_.term,
                           std::make_shared<const configuration>(sole),
                           {}});
  }
  leader_id_ = group_.self;
  leader_.emplace(group_, follower_.disk());
}

void node::on_leader_message(message& x) {
  if (leader_)
    return;
  if (const auto* notice = std::get_if<retirement>(&x.body)) {
    campaign_.reset();
    follower_.on_retirement(*notice);
    return;
  }
  if (std::holds_alternative<handover>(x.body)) {
    if (may_campaign(group_, follower_))
      start_campaign(false);
    return;
  }
  campaign_.reset();
  leader_id_ = x.from;
  restart_timer(group_.settings.timeout_ticks());
  if (auto* append = std::get_if<append_request>(&x.body))
    asleep_ = follower_.on_append(x.from, *append) && append->sleep
              && group_.wanted.includes(group_.self);
  else
    follower_.on_snapshot_step(x.from, std::get<snapshot_step>(x.body));
}

void node::receive(message x) {
  const auto* request = std::get_if<vote_request>(&x.body);
  const auto* append = std::get_if<append_request>(&x.body);
  const auto* step = std::get_if<snapshot_step>(&x.body);
  auto era = request != nullptr && !request->recovery ? request->last.era
             : append != nullptr                      ? append->era
             : step != nullptr                        ? step->to.config.era
                                                      : group_.era();
  if (era < group_.era()) {
    if (leader_)
      leader_->on_campaign(x.from);
    return;
  }
  if (x.term > group_.term && (request == nullptr || !request->pre_vote)) {
    auto has_lost_leader = leader_id_ == 0 && group_.term != 0;
    enter_term(x.term);
    // The old leader may sleep out of the candidate's reach, and take this
    // node's heartbeats as proof that it still has a majority.
    if (request != nullptr && has_lost_leader)
      for (auto id : group_.entries.config().voters)
        if (id != group_.self && id != x.from)
          group_.send(id, vote_reply{});
  }
  if (request != nullptr) {
    on_vote_request(x, *request);
  } else if (const auto* vote = std::get_if<vote_reply>(&x.body)) {
    // A pre-vote may come from a replica that is still in an earlier term.
    on_vote_reply(x.from, *vote);
  } else if (x.term < group_.term) {
    // Tells a deposed leader the current term.
    if (append != nullptr || std::holds_alternative<retirement>(x.body))
      group_.send(x.from, vote_reply{});
  } else if (const auto* reply = std::get_if<append_reply>(&x.body)) {
    if (leader_)
      leader_->on_reply(x.from, *reply);
  } else if (const auto* refusal = std::get_if<append_refusal>(&x.body)) {
    if (leader_)
      leader_->on_refusal(x.from, *refusal);
  } else {
    on_leader_message(x);
    // A late flush must not vouch for entries that have been replaced.
    for (auto& write : pending_)
      write.last_index = std::min(write.last_index, follower_.truncation());
  }
}

void node::flushed(uint64_t write) {
  std::vector<message> released;
  for (; !pending_.empty() && pending_.front().write <= write;
       pending_.pop_front()) {
    group_.durable = std::max(group_.durable, pending_.front().last_index);
    for (auto& x : pending_.front().messages)
      released.push_back(std::move(x));
  }
  for (auto& x : released)
    if (x.to == group_.self)
      receive(std::move(x));
    else
      group_.outbox.push_back(std::move(x));
}

void node::collect_writes(output& out, bool may_postpone) {
  const auto& log = group_.entries;
  auto base = log.base().index;
  auto last = log.last_index();
  auto valid = std::min(stored_.last, follower_.take_truncation());
  auto copied = out.copy.discard || !out.copy.steps.empty();
  auto must_flush = vote_changed_ || copied || !held_.empty();
  // The rows must never have effects that the stored log lacks.
  out.has_postponed
    = may_postpone && !must_flush && valid == stored_.last && valid < last
      && group_.applied <= valid && group_.settings.may_gather()
      && log.bytes_between(valid, last) < group_.settings.gathered_bytes;
  auto waits = out.has_postponed
               || (!pending_.empty() && !has_ticked_since_write_
                   && awaits_durable_piece(group_, valid));
  last = waits ? valid : end_of_slice(log, std::max(valid, group_.applied));
  out.has_unstored_pieces = !waits && last < log.last_index();
  if (base > stored_.base && stored_.last > stored_.base)
    out.erased.emplace_back(stored_.base + 1, std::min(base, stored_.last));
  if (stored_.last > last)
    out.erased.emplace_back(last + 1, stored_.last);
  for (auto i = std::max(valid, base) + 1; i <= last; ++i)
    add_to_batch(out.appended, log.at(i));
  if (vote_changed_ || copied || base != stored_.base
      || (group_.applied != stored_.applied
          && !is_planted(group_.settings.planted,
                         planted_bug::apply_without_index)))
    out.state = stored_state{group_.term, vote_, log.base(), group_.applied,
                             follower_.missing()};
  if (must_flush || !out.appended.empty()) {
    out.write = ++writes_;
    has_ticked_since_write_ = false;
    pending_.push_back({writes_, last, std::exchange(held_, {})});
  }
  vote_changed_ = false;
  stored_ = {base, last, group_.applied};
}

output node::take_output(bool may_send_pages, bool may_postpone,
                         bool may_apply_piece) {
  output out;
  out.copy = follower_.take_changes();
  if (out.copy.discard) {
    stored_ = {};
    invariants_.forget_log();
  }
  if (leader_)
    leader_->advance_commit();
  // Ends the process before a broken state reaches the disk or a peer.
  if (const auto* broken
      = invariants_.violation(group_, vote_, leader_.has_value()))
    check_failed(broken, __FILE__, __LINE__);
  apply_committed(group_, std::min(stored_.last, follower_.truncation()),
                  may_apply_piece, out);
  trim_log(group_, leader_ ? leader_->trim_index() : follower_.trim_index(),
           stored_.applied);
  if (leader_)
    out.needs_hurry = leader_->flush(may_send_pages);
  else
    follower_.flush();
  collect_writes(out, may_postpone);
  out.messages.swap(group_.outbox);
  return out;
}

} // namespace covey::core::raft
