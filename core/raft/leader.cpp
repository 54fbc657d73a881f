#include "covey/core/raft/leader.hpp"

#include <utility>

namespace covey::core::raft {

namespace {

bool target_is_newer(const group_state& group) {
  auto epoch = group.entries.config().epoch;
  return !group.wanted.voters.empty()
         && (is_planted(group.settings.planted, planted_bug::stale_target)
               ? group.wanted.epoch != epoch
               : group.wanted.epoch > epoch);
}

} // namespace

leader::leader(group_state& group, disk_state disk)
  : group_(group), disk_(disk), noop_index_(group.entries.last_index() + 1) {
  update_replicas();
  append({});
}

bool leader::is_serving() const {
  return handover_to_ == 0
         && (group_.applied >= noop_index_
             || is_planted(group_.settings.planted,
                           planted_bug::serve_before_noop));
}

bool leader::has_room(voter_id id) const {
  return id == group_.self ? disk_ == disk_state::has_room
                           : replicas_.at(id).has_room();
}

bool leader::quorum_has_room() const {
  return group_.entries.config().has_quorum([this](voter_id id) {
    return has_room(id);
  });
}

bool leader::is_step_due(const replication& x) const {
  if (!x.is_step_due())
    return false;
  if (!x.is_exhausted())
    return !x.should_rest() || !quorum_has_room();
  return !group_.entries.config().has_quorum([this](voter_id id) {
    return id == group_.self || replicas_.at(id).may_acknowledge();
  });
}

bool leader::may_grow() const {
  // Without a full voter, a missing quorum is not a lack of space.
  auto is_full_voter = [this](const auto& x) {
    return x.second.disk() != disk_state::has_room
           && group_.entries.config().has_voter(x.first);
  };
  return has_room(group_.self)
         && (std::none_of(replicas_.begin(), replicas_.end(), is_full_voter)
             || quorum_has_room());
}

void leader::set_disk(disk_state x) {
  disk_ = x;
  wake();
}

void leader::append(entry x) {
  wake();
  x.index = group_.entries.last_index() + 1;
  x.term = group_.term;
  group_.entries.append(std::move(x));
}

uint64_t leader::propose(shared_bytes effects, std::vector<entry> pieces) {
  for (auto& piece : pieces)
    append(std::move(piece));
  entry x;
  x.effects = std::move(effects);
  append(std::move(x));
  return group_.entries.last_index();
}

uint64_t leader::request_round(witness proof) {
  wake();
  if (is_planted(group_.settings.planted, planted_bug::reuse_stale_term))
    proof = last_witness_ = proof.voter != 0 ? proof : last_witness_;
  if (proof.term == group_.term
      && group_.entries.config().has_quorum([&](voter_id id) {
           return id == group_.self || id == proof.voter;
         }))
    return 0;
  round_wanted_ = true;
  return is_planted(group_.settings.planted, planted_bug::reuse_read_round)
           ? round_
           : round_ + 1;
}

uint64_t leader::confirmed_round() const {
  if (is_planted(group_.settings.planted, planted_bug::read_without_quorum))
    return round_;
  return group_.entries.config().agreed([this](voter_id id) {
    return id == group_.self ? round_ : replicas_.at(id).round();
  });
}

void leader::on_reply(voter_id from, const append_reply& x) {
  auto i = replicas_.find(from);
  if (i == replicas_.end())
    return;
  if (x.disk != i->second.disk())
    wake();
  i->second.on_reply(x, group_);
  const auto& config = group_.entries.config();
  for_entries_.on_reply(from, i->second.match(), group_.self, config);
  for_rounds_.on_reply(from, i->second.round(), group_.self, config);
}

void leader::on_refusal(voter_id from, const append_refusal& x) {
  if (auto i = replicas_.find(from); i != replicas_.end()) {
    wake();
    i->second.on_refusal(x, group_, streams_);
  }
}

void leader::on_campaign(voter_id from) {
  const auto& log = group_.entries;
  if (replicas_.count(from) != 0)
    wake();
  else if (group_.commit >= std::max(noop_index_, log.config_index()))
    group_.send(from, retirement{{group_.era(), log.term_at(group_.commit),
                                  group_.commit}});
}

void leader::advance_commit() {
  if (group_.commit == group_.entries.last_index())
    return;
  auto index = group_.entries.config().agreed([this](voter_id id) {
    return id == group_.self ? group_.durable : replicas_.at(id).match();
  });
  // No leader commits a piece without the entry that decides it. A committed
  // piece that a follower has reported therefore proves that entry committed.
  while (group_.entries.is_piece(index))
    --index;
  group_.commit = group_.entries.end_of_pieces(group_.commit);
  // Counting replicas commits only entries of this term (thesis,
  // section 3.6.2).
  if (index >= noop_index_
      || is_planted(group_.settings.planted, planted_bug::commit_old_term))
    group_.commit = std::max(group_.commit, index);
}

void leader::update_replicas() {
  const auto& config = group_.entries.config();
  const auto& wanted = group_.wanted;
  auto follows_target = wanted.epoch >= config.epoch || target_is_newer(group_);
  for (auto i = replicas_.begin(); i != replicas_.end();)
    if (config.has_voter(i->first)
        || (follows_target && wanted.includes(i->first)))
      ++i;
    else
      i = replicas_.erase(i);
  auto add = [this](const std::vector<voter_id>& ids) {
    for (auto id : ids)
      if (id != group_.self)
        replicas_.try_emplace(id, id, group_, streams_);
  };
  add(config.voters);
  add(config.outgoing);
  if (follows_target) {
    add(wanted.voters);
    add(wanted.learners);
  }
}

void leader::append_configuration(configuration x) {
  entry change;
  change.config = std::make_shared<const configuration>(std::move(x));
  for_entries_.race(group_.entries.last_index());
  for_rounds_.race(round_);
  append(std::move(change));
  update_replicas();
}

bool leader::is_ready(voter_id id) const {
  return id == group_.self
         || (replicas_.at(id).is_caught_up(group_)
             && !replicas_.at(id).is_exhausted());
}

std::vector<voter_id> leader::repaired_voters() const {
  auto result = group_.entries.config().voters;
  const auto& wanted = group_.wanted.voters;
  for (auto& id : result) {
    if (id == group_.self || contains(wanted, id)
        || !replicas_.at(id).is_lost())
      continue;
    auto i = std::find_if(wanted.begin(), wanted.end(), [&](voter_id other) {
      return !contains(result, other) && is_ready(other);
    });
    if (i != wanted.end())
      id = *i;
  }
  return result;
}

void leader::change_voters(std::vector<voter_id> voters, uint64_t epoch) {
  const auto& now = group_.entries.config();
  std::sort(voters.begin(), voters.end());
  configuration next{now.era, epoch, std::move(voters), {}};
  if (next.voters == now.voters) {
    // The new epoch alone fences off an older target.
    if (epoch != now.epoch)
      append_configuration(std::move(next));
    return;
  }
  // Without a live majority, the new voters could not even commit a way back.
  if (!next.has_quorum([this](voter_id id) {
        return id == group_.self || replicas_.at(id).is_live(group_.settings);
      }))
    return;
  if (!is_planted(group_.settings.planted, planted_bug::skip_joint))
    next.outgoing = now.voters;
  append_configuration(std::move(next));
}

void leader::reconfigure() {
  const auto& log = group_.entries;
  const auto& now = log.config();
  if (handover_to_ != 0
      || group_.commit < std::max(noop_index_, log.config_index()))
    return;
  if (now.is_joint()) {
    append_configuration({now.era, now.epoch, now.voters, {}});
    return;
  }
  if (!target_is_newer(group_))
    return;
  update_replicas();
  auto all_ready
    = std::all_of(replicas_.begin(), replicas_.end(), [&](const auto& x) {
        return now.has_voter(x.first) || is_ready(x.first);
      });
  // The epoch's number tells the cluster that its change may finish, so a step
  // that only replaces lost voters keeps the old one.
  if (all_ready)
    change_voters(group_.wanted.voters, group_.wanted.epoch);
  else
    change_voters(repaired_voters(), now.epoch);
}

departure leader::why_leave() const {
  if (group_.draining || !group_.entries.config().has_voter(group_.self))
    return departure::forced;
  if (!has_room(group_.self) && quorum_has_room())
    return departure::full_disk;
  if (group_.fitness_of(group_.self) == fitness::sick
      && !is_planted(group_.settings.planted, planted_bug::ignore_fitness))
    return departure::sick;
  return departure::none;
}

void leader::hand_over() {
  if (auto why = why_leave();
      handover_ticks_ == 0
      && (why != departure::none
          || preferred_ticks_ >= group_.settings.rebalance_ticks)) {
    handover_to_ = successor_of(group_, replicas_, why);
    // Requests pause until the successor has the whole log.
    if (handover_to_ != 0 && why == departure::none
        && replicas_.at(handover_to_).match() < earlier_last_index_)
      handover_to_ = 0;
    handover_sent_ = false;
    handover_ticks_ = handover_to_ != 0 ? group_.settings.timeout_ticks() : 0;
  }
  if (handover_to_ != 0 && !handover_sent_
      && replicas_.at(handover_to_).match() == group_.entries.last_index()) {
    group_.send(handover_to_, handover{});
    handover_sent_ = true;
  }
}

bool leader::may_sleep() const {
  const auto& log = group_.entries;
  // Each replica must respond or time out first, or a leader that is cut off
  // would fall asleep again before it resigns.
  auto is_done = [&](const auto& replica) {
    const auto& x = replica.second;
    return (x.match() == log.last_index() && x.is_live(group_.settings))
           || !x.is_responsive(group_.settings);
  };
  return idle_ticks_ >= group_.settings.election_ticks
         && group_.applied == log.last_index() && !round_wanted_
         && confirmed_round() == round_ && trim_index() <= log.base().index
         && !target_is_newer(group_) && log.config().has_voter(group_.self)
         && preferred_ticks_ == 0 && handover_ticks_ == 0 && !group_.draining
         && std::all_of(replicas_.begin(), replicas_.end(), is_done);
}

bool leader::tick(const silence_excuse& excuses) {
  if (asleep_)
    return true;
  const auto& settings = group_.settings;
  update_replicas();
  for (auto& [id, replica] : replicas_)
    if (!excuses || !excuses(id))
      replica.tick(settings, streams_);
  auto has_quorum = group_.entries.config().has_quorum([&](voter_id id) {
    return id == group_.self || replicas_.at(id).is_responsive(settings);
  });
  if (!has_quorum)
    return false;
  preferred_ticks_ = successor_of(group_, replicas_, why_leave()) != 0
                       ? preferred_ticks_ + 1
                       : 0;
  if (handover_ticks_ > 0 && --handover_ticks_ == 0 && handover_to_ != 0) {
    handover_to_ = 0;
    preferred_ticks_ = 0;
    handover_ticks_ = settings.election_ticks;
  }
  handover_sent_ = handover_sent_ && handover_ticks_ != 0;
  if (ticks_ % std::max(settings.timeout_ticks() / 2, 1U) == 0)
    earlier_last_index_
      = std::exchange(recent_last_index_, group_.entries.last_index());
  ++idle_ticks_;
  ++ticks_;
  asleep_ = may_sleep();
  if (asleep_ || ticks_ % settings.heartbeat_ticks == 0) {
    heartbeat_due_ = true;
    for_entries_.race(group_.entries.last_index());
    for_rounds_.race(round_);
  }
  return true;
}

void leader::wake() {
  idle_ticks_ = 0;
  if (!std::exchange(asleep_, false))
    return;
  heartbeat_due_ = true;
  for (auto& [id, replica] : replicas_)
    replica.wake();
}

uint64_t leader::trim_index() const {
  auto result = group_.applied;
  for (const auto& [id, replica] : replicas_)
    result = std::min(result, replica.needed_after());
  return result;
}

void leader::release(voter_id id) {
  const auto& log = group_.entries;
  auto index = std::min(group_.commit, log.config().agreed([this](voter_id x) {
    return !has_room(x)       ? 0
           : x == group_.self ? group_.durable
                              : replicas_.at(x).match();
  }));
  if (index >= std::max(noop_index_, log.base().index))
    group_.send(id, retirement{{group_.era(), log.term_at(index), index}});
}

void leader::hurry() {
  is_hurried_ = true;
  heartbeat_due_ = heartbeat_due_ || confirmed_round() < round_;
  for_entries_.check(
    group_.entries.last_index(), group_.self, [this](voter_id id) {
      return id == group_.self ? group_.durable : replicas_.at(id).match();
    });
  for_rounds_.check(round_, group_.self, [this](voter_id id) {
    return id == group_.self ? round_ : replicas_.at(id).round();
  });
}

bool leader::flush(bool may_send_pages) {
  reconfigure();
  hand_over();
  const auto& settings = group_.settings;
  // Reads that arrive during a round share the next one, unless that would make
  // them wait for a distant replica twice.
  auto starts_round = round_wanted_
                      && (heartbeat_due_ || confirmed_round() == round_
                          || settings.round_trip_ms >= distant_round_trip_ms);
  if (starts_round) {
    ++round_;
    round_wanted_ = false;
  }
  if (std::exchange(sent_commit_, group_.commit) != group_.commit
      && group_.wanted.announces_commits)
    heartbeat_due_ = true;
  append_request header;
  header.era = group_.era();
  header.round = round_;
  header.commit = group_.commit;
  header.trim = std::max(trim_index(), group_.entries.base().index);
  header.sleep = asleep_;
  auto may_defer = !std::exchange(is_hurried_, false) && !heartbeat_due_
                   && handover_to_ == 0 && settings.may_gather();
  auto has_deferred = false;
  for (auto& [id, replica] : replicas_) {
    auto is_spared = replica.is_exhausted() && quorum_has_room();
    if (is_spared && heartbeat_due_)
      release(id);
    auto defers_round = starts_round && may_defer && !for_rounds_.includes(id);
    auto defers_entries = false;
    if (may_defer && !group_.wanted.announces_commits
        && !for_entries_.includes(id)) {
      auto bytes = replica.unsent_bytes(group_.entries);
      defers_entries = bytes > 0 && bytes < settings.gathered_bytes;
    }
    has_deferred = has_deferred || defers_round || defers_entries;
    replica.send(header, heartbeat_due_ || (starts_round && !defers_round),
                 is_spared || defers_entries ? 0 : group_.entries.last_index(),
                 group_);
    if (may_send_pages && is_step_due(replica))
      replica.send_snapshot_steps(group_, streams_);
  }
  heartbeat_due_ = false;
  return has_deferred;
}

} // namespace covey::core::raft
