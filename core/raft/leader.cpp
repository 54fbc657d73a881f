#include "covey/core/raft/leader.hpp"

#include <utility>

namespace covey::core::raft {

leader::leader(group_state& group)
  : group_(group), noop_index_(group.entries.last_index() + 1) {
  update_replicas();
  append({});
}

bool leader::is_serving() const {
  return handover_to_ == 0
         && (group_.applied >= noop_index_
             || is_planted(group_.settings.planted,
                           planted_bug::serve_before_noop));
}

void leader::append(entry x) {
  wake();
  x.index = group_.entries.last_index() + 1;
  x.term = group_.term;
  group_.entries.append(std::move(x));
}

uint64_t leader::propose(shared_bytes effects) {
  entry x;
  x.effects = std::move(effects);
  append(std::move(x));
  return group_.entries.last_index();
}

uint64_t leader::request_round() {
  wake();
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
  if (auto i = replicas_.find(from); i != replicas_.end())
    i->second.on_reply(x, group_);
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
  auto index = group_.entries.config().agreed([this](voter_id id) {
    return id == group_.self ? group_.durable : replicas_.at(id).match();
  });
  // Counting replicas commits only entries of this term (thesis,
  // section 3.6.2).
  if (index >= noop_index_
      || is_planted(group_.settings.planted, planted_bug::commit_old_term))
    group_.commit = std::max(group_.commit, index);
}

void leader::update_replicas() {
  const auto& config = group_.entries.config();
  const auto& wanted = group_.wanted;
  auto follows_target = wanted.epoch >= config.epoch || target_is_newer();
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

bool leader::target_is_newer() const {
  auto epoch = group_.entries.config().epoch;
  return !group_.wanted.voters.empty()
         && (is_planted(group_.settings.planted, planted_bug::stale_target)
               ? group_.wanted.epoch != epoch
               : group_.wanted.epoch > epoch);
}

void leader::append_configuration(configuration x) {
  entry change;
  change.config = std::make_shared<const configuration>(std::move(x));
  append(std::move(change));
  update_replicas();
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
  if (!target_is_newer())
    return;
  update_replicas();
  for (const auto& [id, replica] : replicas_)
    if (!now.has_voter(id) && !replica.is_caught_up(group_))
      return;
  // With the same voters, the new epoch alone fences off an older target.
  configuration next{now.era, group_.wanted.epoch, group_.wanted.voters, {}};
  std::sort(next.voters.begin(), next.voters.end());
  if (next.voters != now.voters
      && !is_planted(group_.settings.planted, planted_bug::skip_joint))
    next.outgoing = now.voters;
  append_configuration(std::move(next));
}

voter_id leader::successor() const {
  const auto& config = group_.entries.config();
  if (config.is_joint()
      || group_.commit < std::max(noop_index_, group_.entries.config_index()))
    return 0;
  auto can_lead = [&](voter_id id) {
    return id != group_.self && config.has_voter(id)
           && replicas_.at(id).can_lead(group_.settings)
           && replicas_.at(id).is_caught_up(group_);
  };
  const auto& preferred = group_.wanted.voters;
  if (!preferred.empty() && can_lead(preferred.front()))
    return preferred.front();
  if (!group_.draining && config.has_voter(group_.self))
    return 0;
  auto i = std::find_if(config.voters.begin(), config.voters.end(), can_lead);
  return i != config.voters.end() ? *i : 0;
}

void leader::hand_over() {
  auto must_leave
    = group_.draining || !group_.entries.config().has_voter(group_.self);
  if (handover_ticks_ == 0
      && (must_leave || preferred_ticks_ >= group_.settings.rebalance_ticks)) {
    handover_to_ = successor();
    handover_sent_ = false;
    handover_ticks_ = handover_to_ != 0 ? group_.settings.election_ticks : 0;
  }
  if (handover_to_ != 0 && !handover_sent_
      && replicas_.at(handover_to_).match() == group_.entries.last_index()) {
    group_.send(handover_to_, handover{});
    handover_sent_ = true;
  }
}

bool leader::may_sleep() const {
  const auto& log = group_.entries;
  auto is_done = [&](const auto& replica) {
    return replica.second.match() == log.last_index()
           || !replica.second.is_responsive(group_.settings);
  };
  return idle_ticks_ >= group_.settings.election_ticks
         && group_.applied == log.last_index() && !round_wanted_
         && confirmed_round() == round_ && trim_index() <= log.base().index
         && !target_is_newer() && log.config().has_voter(group_.self)
         && preferred_ticks_ == 0 && handover_ticks_ == 0 && !group_.draining
         && std::all_of(replicas_.begin(), replicas_.end(), is_done);
}

bool leader::tick() {
  if (asleep_)
    return true;
  const auto& settings = group_.settings;
  update_replicas();
  for (auto& [id, replica] : replicas_)
    replica.tick(settings, streams_);
  auto has_quorum = group_.entries.config().has_quorum([&](voter_id id) {
    return id == group_.self || replicas_.at(id).is_responsive(settings);
  });
  if (!has_quorum)
    return false;
  preferred_ticks_ = successor() != 0 ? preferred_ticks_ + 1 : 0;
  if (handover_ticks_ > 0 && --handover_ticks_ == 0 && handover_to_ != 0) {
    handover_to_ = 0;
    preferred_ticks_ = 0;
    handover_ticks_ = settings.election_ticks;
  }
  ++idle_ticks_;
  asleep_ = may_sleep();
  heartbeat_due_
    = heartbeat_due_ || asleep_ || ++ticks_ % settings.heartbeat_ticks == 0;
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

void leader::flush(bool may_send_pages) {
  reconfigure();
  hand_over();
  // Reads that arrive during a round share the next one.
  if (round_wanted_ && (heartbeat_due_ || confirmed_round() == round_)) {
    ++round_;
    round_wanted_ = false;
    heartbeat_due_ = true;
  }
  append_request header;
  header.era = group_.era();
  header.round = round_;
  header.commit = group_.commit;
  header.trim = std::max(trim_index(), group_.entries.base().index);
  header.sleep = asleep_;
  for (auto& [id, replica] : replicas_) {
    replica.send(header, heartbeat_due_, group_);
    if (may_send_pages)
      replica.send_snapshot_step(group_, streams_);
  }
  heartbeat_due_ = false;
}

} // namespace covey::core::raft
