// Anti-entropy: which exchange is next, and what comes of it.

#include "covey/actors/repair/anti_entropy.hpp"

#include "covey/core/leaderless/repair/same_replicas.hpp"
#include "covey/messages/burst.hpp"

#include <algorithm>
#include <utility>

namespace covey {

namespace {

/// What `me` shares with each of the members, in one pass.
std::vector<slot_list> share(const core::ring& ring, core::member_index me,
                             size_t members) {
  std::vector<std::vector<uint16_t>> slots(members);
  for (uint32_t i = 0; i < core::slot_count; ++i) {
    auto slot = static_cast<uint16_t>(i);
    auto list = ring.at(slot);
    if (list.is_home(me))
      for (uint32_t j = 0; j < list.homes; ++j)
        slots[list[j]].push_back(slot);
  }
  std::vector<slot_list> result;
  result.reserve(members);
  for (auto& x : slots)
    result.push_back(
      std::make_shared<const std::vector<uint16_t>>(std::move(x)));
  return result;
}

} // namespace

uint64_t anti_entropy_state::now_ms() const {
  return static_cast<uint64_t>(
    std::chrono::duration_cast<std::chrono::milliseconds>(
      self->clock().now().time_since_epoch())
      .count());
}

void anti_entropy_state::start(const anti_entropy_config& cfg,
                               const node_context_ptr& ctx) {
  config = cfg;
  node = ctx;
  random_.seed(config.seed);
  last_op_ = random_() >> 1;
  budget_ = core::token_bucket{config.bytes_per_s};
  auto first = node->newest_view();
  purge_ = std::make_unique<purge_driver>(
    self,
    purge_driver_config{config.purge_margin_ms, config.proofs_per_tick,
                        config.planted},
    node, with.shards, first);
  adopt(std::move(first));
}

/// Exchanges and comparisons are valid for one set of replicas.
/// The slot mover's requests are valid for one epoch.
void anti_entropy_state::adopt(view_ptr next) {
  auto keeps_progress = view != nullptr && core::same_replicas(*view, *next);
  if (running_ && (!keeps_progress || is_wished(*running_)))
    end(false, errc::stale_epoch);
  if (!keeps_progress) {
    sessions_.clear();
    marks_.clear();
    compared.clear();
    received.clear();
    checked.clear();
  }
  view = std::move(next);
  purge_->adopt(view);
  next_due_ms_ = 0;
  links_.resize(std::max(links_.size(), view->members()));
  for (auto m : view->renewed()) {
    down(m);
    for (const auto& group : groups_) {
      due_ms_.erase({group.first, m});
      marks_due_ms_.erase({group.first, m});
    }
  }
  auto before = std::exchange(groups_, {});
  for (const auto& ks : view->keyspaces()) {
    groups_[ks.group] = ks.slots;
    if (before[ks.group] != ks.slots)
      shared_.erase(ks.group);
  }
  settled_.clear();
  wishes_.clear();
  for (core::member_index m = 0; m < view->members(); ++m)
    publish(m);
}

void anti_entropy_state::up(core::member_index m,
                            const exchange_link_actor& link) {
  links_.at(m) = link;
  next_due_ms_ = 0;
}

void anti_entropy_state::see(liveness_ptr next) {
  liveness = std::move(next);
  next_due_ms_ = 0;
}

void anti_entropy_state::down(core::member_index m) {
  links_.at(m) = exchange_link_actor{};
  sessions_.erase(m);
  other_trees_.erase(m);
  if (running_ && running_->peer == m)
    end(false, errc::connection_lost);
}

bool anti_entropy_state::reachable(core::member_index m) const {
  return links_[m] && liveness->state_of(m) == core::health::up
         && !liveness->stalled(m);
}

bool anti_entropy_state::begins_with(core::member_index m) const {
  // A tournament: of an even sum the larger one, of an odd one the smaller.
  auto even = (node->self + m) % 2 == 0;
  return even == (node->self > m) || liveness->disk_full(m)
         || liveness->disk_full(node->self);
}

slot_list anti_entropy_state::shared_with(const group_and_peer& x) {
  static const auto none = std::make_shared<const std::vector<uint16_t>>();
  auto group = groups_.find(x.first);
  if (group == groups_.end())
    return none;
  auto& by_peer = shared_[x.first];
  if (by_peer.empty())
    by_peer = share(*group->second->now, node->self, view->members());
  return x.second < by_peer.size() ? by_peer[x.second] : none;
}

void anti_entropy_state::send(core::member_index to, frame_kind kind,
                              std::string message) {
  if (!links_[to])
    return;
  budget_.take(message.size());
  node->worker.counters.exchange_bytes += message.size();
  self->send(links_[to], exchange_frame{to, kind, std::move(message)});
}

void anti_entropy_state::publish(core::member_index m) {
  if (m == node->self)
    return;
  auto oldest = UINT64_MAX;
  for (const auto& group : groups_)
    if (auto slots = settled_with({group.first, m}); !slots->empty())
      oldest = std::min(oldest, compared.oldest_us(group.first, m, *slots));
  auto& shown = node->statistics.peers[m];
  shown.shares_slots = oldest != UINT64_MAX;
  shown.compared_us = oldest == UINT64_MAX ? 0 : oldest;
}

// -- which exchange -----------------------------------------------------------

void anti_entropy_state::choose() {
  if (running_ || begin_commanded() || begin_doubted() || begin_wished()
      || begin_marked())
    return;
  auto now = now_ms();
  if (now < next_due_ms_)
    return;
  std::optional<group_and_peer> next;
  for (core::member_index m = 0; m < links_.size(); ++m) {
    if (m == node->self || !reachable(m) || !begins_with(m))
      continue;
    for (const auto& group : groups_) {
      group_and_peer x{group.first, m};
      // The first ones are spread.
      auto due = due_ms_.emplace(x, now + random_() % config.interval_ms)
                   .first->second;
      if (settled_with(x)->empty())
        continue;
      // Exchanges may take longer than the interval: who has waited longest is
      // next, or the others would never be.
      if (!next || due < due_ms_[*next])
        next = x;
    }
  }
  next_due_ms_ = next ? due_ms_[*next] : UINT64_MAX;
  if (!next || now < next_due_ms_)
    return;
  due_ms_[*next] = now + config.interval_ms;
  begin(*next, reason::due, *settled_with(*next));
}

void anti_entropy_state::begin(const group_and_peer& x, reason why,
                               std::vector<uint16_t> wanted) {
  running_ = running{};
  auto& r = *running_;
  r.id = random_() | 1;
  r.peer = x.second;
  r.why = why;
  r.scope = {x.first, shared_with(x)};
  if (why == reason::gives)
    r.scope.shared = std::make_shared<std::vector<uint16_t>>(wanted);
  r.wanted = std::move(wanted);
  r.began_ms = now_ms();
  r.began_us = node->wall_us();
  exchange_ask ask;
  ask.exchange = r.id;
  ask.begins = true;
  ask.group = x.first;
  ask.tree_number = tree_number;
  ask.epoch = view->id();
  if (why == reason::gives)
    ask.question.ranges = ranges_of(r.wanted);
  send(r.peer, frame_kind::exchange_ask, serialize(ask));
}

void anti_entropy_state::begin_answered(const exchange_answer& in) {
  auto& r = *running_;
  const auto& peer = view->at(r.peer).name;
  if (in.code == errc::none && in.tree_number != tree_number) {
    if (other_trees_.insert(r.peer).second)
      node->log->warn(
        "anti-entropy: cannot repair with {}: the peer uses Merkle tree format "
        "{}, but this node uses {}; run the same version on all nodes",
        peer, in.tree_number, tree_number);
    end(false, errc::wrong_cluster);
    return;
  }
  if (in.code != errc::none) {
    node->log->debug("anti-entropy: {} declined a repair: {}", peer,
                     to_string(in.code));
    end(false, in.code);
    return;
  }
  std::map<uint32_t, core::conflict_policy> policies;
  for (const auto& ks : view->keyspaces())
    if (ks.group == r.scope.group)
      policies[ks.id] = ks.policy;
  r.began_ms = now_ms();
  r.began_us = node->wall_us();
  auto rules = config.exchange;
  rules.gives = r.why == reason::gives;
  r.exchange.emplace(rules, *r.scope.shared, r.wanted, std::move(policies),
                     r.began_ms);
  pump();
}

void anti_entropy_state::send_hint_reports() {
  reporter_.tick(*node, view->members(), config.purge_margin_ms,
                 [this](core::member_index to, const std::string& report) {
                   exchange_end out;
                   out.hint_report = report;
                   if (to == node->self)
                     take_hint_report(to, report);
                   else
                     send(to, frame_kind::exchange_end, serialize(out));
                 });
}

bool anti_entropy_state::take_hint_report(core::member_index from,
                                          std::string_view bytes) {
  auto report = core::decode_hint_report(bytes);
  if (!report)
    return false;
  purge_->take(from, std::move(*report));
  return true;
}

void anti_entropy_state::tick() {
  auto rate = clients_.look(node->worker.operations()) ? config.busy_bytes_per_s
                                                       : config.bytes_per_s;
  auto is_far
    = running_
      && view->at(running_->peer).data_centre != node->me().data_centre;
  if (is_far && config.far_bytes_per_s != 0)
    rate = std::min(rate, config.far_bytes_per_s);
  budget_.set_rate(rate);
  // It may take hours, and others wait. What is equal by now stays so.
  if (is_far && running_->why == reason::due
      && now_ms() >= running_->began_ms + config.interval_ms)
    end(false, errc::timed_out);
  sweep_sessions();
  sweep_command();
  read_marks();
  settle_doubt();
  send_hint_reports();
  purge_->tick(*liveness, compared, checked);
  if (running_ && running_->exchange) {
    sweep_repairs();
    running_->exchange->tick(now_ms());
    pump();
  } else if (running_
             && now_ms() >= running_->began_ms + config.exchange.patience_ms) {
    end(false, errc::timed_out);
  }
  choose();
}

void anti_entropy_state::take(const exchange_frame& in) {
  auto sound = true;
  if (in.kind == frame_kind::exchange_ask) {
    auto ask = parse_exchange_ask(in.message);
    sound = ask.has_value();
    if (sound)
      take_ask(in.peer, *ask);
  } else if (in.kind == frame_kind::exchange_end) {
    auto word = parse_exchange_end(in.message);
    sound = word.has_value();
    if (sound && !word->hint_report.empty())
      sound = take_hint_report(in.peer, word->hint_report);
    else if (sound)
      take_end(in.peer, *word);
  } else {
    auto answer = parse_exchange_answer(in.message);
    sound = answer.has_value();
    // An answer may be of an exchange that is over: what it says of the peer's
    // records need not be true any more.
    auto ours = sound && running_ && running_->peer == in.peer
                && running_->id == answer->exchange;
    if (ours) {
      running_->bytes += in.message.size();
      budget_.take(in.message.size());
      if (!running_->exchange)
        begin_answered(*answer);
      else if (answer->code == errc::unavailable)
        end(false, errc::unavailable);
      else if (answer->code != errc::none)
        running_->exchange->failed(core::side::peer, answer->answer.id,
                                   now_ms());
      else
        running_->exchange->answered(core::side::peer,
                                     std::move(answer->answer), now_ms());
      pump();
    }
  }
  if (!sound)
    node->log->warn(
      "anti-entropy: dropped a malformed message of {} bytes from {}",
      in.message.size(), view->at(in.peer).name);
}

anti_entropy_actor::behavior_type
anti_entropy(loop_pointer<anti_entropy_actor, anti_entropy_state> self,
             const anti_entropy_config& config, const node_context_ptr& node,
             const anti_entropy_collaborators& collaborators) {
  auto& st = self->state;
  st.with = collaborators;
  st.start(config, node);
  self->send(st.with.admin, repair_atom::value,
             caf::actor_cast<anti_entropy_actor>(self));
  return {
    [&st](const exchange_frame& in) {
      st.take(in);
    },
    [&st](replica_answers& answers) {
      st.on_answers(answers);
    },
    [&st](peer_up_atom, uint16_t member, const exchange_link_actor& link) {
      st.up(member, link);
    },
    [&st](peer_down_atom, uint16_t member) {
      st.down(member);
    },
    [&st](liveness_atom, liveness_ptr& liveness) {
      st.see(std::move(liveness));
    },
    [&st](view_atom, view_ptr& next) {
      st.adopt(std::move(next));
    },
    [&st](tick_atom) {
      st.tick();
    },
    [&st](const comparison_asker_actor& from, const comparison_wish& what) {
      st.wish(from, what);
    },
    [&st](const wire::RepairRequest& in) {
      return st.repair(in);
    },
  };
}

} // namespace covey
