// Where the coordinator's requests go: the homes of a key, and who of them can
// be asked.

#include "covey/actors/requests/coordinator.hpp"
#include "covey/core/versions/context_token.hpp"

#include <algorithm>
#include <utility>

namespace covey {

void coordinator_state::grow() {
  const auto& members = view->epoch().members;
  links.resize(members.size());
  to_links_.resize(members.size());
  spare_.resize(members.size(), core::token_bucket{config.slow_hints_per_s,
                                                   config.slow_hints_per_s});
  arrives_by_us_.resize(members.size(), now_us_ + config.arrival_us);
  latencies_.resize(members.size());
  durable_after_us_.resize(members.size());
  usual_us_.resize(members.size(), UINT64_MAX);
  for (auto m : view->renewed()) {
    links[m] = replica_actor{};
    latencies_[m] = {};
    durable_after_us_[m] = 0;
    usual_us_[m] = UINT64_MAX;
  }
  one_data_centre_
    = std::all_of(members.begin(), members.end(), [&](const auto& m) {
        return m.data_centre == members.front().data_centre;
      });
}

bool coordinator_state::find_homes(request& r, uint32_t keyspace) {
  r.view = view.get();
  r.keyspace = view->find_keyspace(keyspace);
  if (r.keyspace == nullptr)
    return false;
  if (r.verb != client_verb::scan)
    r.slot = core::slot_of(r.key, r.keyspace->hash_tags);
  r.list = r.keyspace->at(r.slot);
  return true;
}

const core::requirement* coordinator_state::requirement_for(const request& r) {
  auto before = r.list.before;
  auto after = r.list.after;
  auto writes = r.verb == client_verb::put;
  if (config.planted == planted_bug::read_ahead && !writes)
    before = after;
  if (config.planted == planted_bug::write_one_set && writes)
    after = before;
  auto compute = [&] {
    std::vector<std::string> data_centres;
    for (size_t i = 0; i < r.home_count(); ++i)
      data_centres.push_back(view->at(r.list[i]).data_centre);
    std::string_view local = local_to(r);
    if (config.planted == planted_bug::local_elsewhere)
      local = *std::find_if_not(data_centres.begin(), data_centres.end() - 1,
                                [&](const std::string& x) {
                                  return x == local_to(r);
                                });
    return r.list.moves() ? core::requirement_of_move(
             r.level, data_centres, before, after, local, r.list.former)
                          : core::requirement_of(r.level, data_centres, local);
  };
  if (!one_data_centre_) {
    computed_ = compute();
    return computed_ ? &*computed_ : nullptr;
  }
  requirement_key key{static_cast<uint32_t>(r.level.level),
                      r.level.count,
                      r.home_count(),
                      before,
                      after,
                      r.list.former};
  auto i = known_.find(key);
  if (i == known_.end())
    i = known_.emplace(key, compute()).first;
  return i->second ? &*i->second : nullptr;
}

const std::string& coordinator_state::local_to(const request& r) const {
  return r.local.empty() ? node->me().data_centre : r.local;
}

void coordinator_state::look_at_formats() {
  const auto& members = view->epoch().members;
  auto format = core::newest_token_format;
  for (core::member_index m = 0; m < members.size(); ++m) {
    if (members[m].state == core::member_state::removed
        || liveness->state_of(m) == core::health::down)
      continue;
    // Who was not met since the start of this node reads what it did before.
    if (!liveness->is_met(m))
      return;
    format = std::min(format, liveness->token_format(m));
  }
  if (node->cluster.token_format.exchange(format) != format
      && node->hooks.on_token_format)
    node->hooks.on_token_format(format);
}

bool coordinator_state::reachable(core::member_index m) const {
  return m == node->self || links[m] != nullptr;
}

bool coordinator_state::takes_writes(core::member_index m) const {
  return m == node->self
         || (reachable(m) && liveness->state_of(m) == core::health::up
             && !liveness->stalled(m));
}

core::home_set coordinator_state::unreachable_homes(const request& r) const {
  core::home_set result = 0;
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (!reachable(r.list[i]))
      result |= core::only(i);
  return result;
}

void coordinator_state::reach(core::member_index m, const replica_actor& link) {
  now_us_ = node->wall_us();
  links.at(m) = link;
  arrives_by_us_[m] = 0;
  look_at_arrivals(m);
}

bool coordinator_state::homes_may_come(const request& r) const {
  return std::any_of(
    r.list.begin(), r.list.begin() + r.list.homes, [&](core::member_index m) {
      // The process of one that joins begins anew, and is
      // taken for dead meanwhile.
      auto expected = view->at(m).state == core::member_state::joining
                      || liveness->state_of(m) == core::health::up;
      return !reachable(m) && expected && now_us_ < arrives_by_us_[m];
    });
}

void coordinator_state::await_homes(live_request r) {
  r->awaits_epoch = true;
  await_homes_.push_back(r->own);
}

void coordinator_state::look_at_arrivals(
  std::optional<core::member_index> come) {
  for (const auto& t : std::exchange(await_homes_, {})) {
    live_request r{table_.find(t)};
    if (!r || !r->awaits_epoch)
      continue;
    if ((come && r->list.is_home(*come)) || !homes_may_come(*r))
      plan_anew(std::move(r));
    else
      await_homes_.push_back(t);
  }
}

std::optional<uint8_t> coordinator_state::own_place(const request& r) const {
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (r.list[i] == node->self)
      return i;
  return std::nullopt;
}

std::optional<uint8_t> coordinator_state::own_fallback(const request& r) const {
  for (uint32_t i = r.list.homes; i < r.list.size; ++i)
    if (r.list[i] == node->self)
      return static_cast<uint8_t>(i);
  return std::nullopt;
}

replica_op coordinator_state::op_for(const request& r, uint8_t place,
                                     decltype(replica_op::body) body,
                                     purpose why) const {
  replica_op op;
  op.id = r.ticket_for(place, why).pack();
  op.body = std::move(body);
  op.epoch = r.view->id();
  op.deadline_us = r.deadline_us;
  op.keyspace = r.keyspace->id;
  op.slot = r.slot;
  op.key = r.key;
  return op;
}

void coordinator_state::ask(const request& r, uint8_t place, replica_op op) {
  auto m = r.list[place];
  if (m == node->self)
    ask_here(r, std::move(op));
  else
    to_links_[m].push_back(std::move(op));
}

void coordinator_state::ask_here(const request& r, replica_op op) {
  to_replicas_[core::shard_of(r.slot, node->shards)].push_back(std::move(op));
}

} // namespace covey
