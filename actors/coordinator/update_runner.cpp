#include "covey/actors/coordinator/update_runner.hpp"

#include "covey/actors/node/ttl_clock.hpp"
#include "covey/core/base/spare_batches.hpp"
#include "covey/core/leaderless/repair/purge.hpp"

#include <algorithm>
#include <utility>

namespace covey {

namespace {

using update_state = core::update_core::state;
using update_failure = core::update_core::failure;

/// Commands run for this long before the event loop serves other work.
constexpr uint64_t update_slice_us = 5'000;

// An operation's id has the round above the low byte, which holds this bit and
// a ticket purpose that other requests do not use.
constexpr uint64_t accept_bit = 8;

update_failure classify(errc code) {
  switch (code) {
    case errc::ballot_too_low:
      return update_failure::conflict;
    case errc::disk_full:
      return update_failure::no_space;
    case errc::storage_failed:
    case errc::disk_lost:
    case errc::bad_message:
    case errc::key_too_large:
      return update_failure::permanent;
    default:
      return update_failure::transient;
  }
}

core::update_defect defect_of(planted_bug bug) {
  if (is_planted(bug, planted_bug::rerun_adopted))
    return core::update_defect::rerun_adopted;
  if (is_planted(bug, planted_bug::refuse_unknown))
    return core::update_defect::refuse_unknown;
  if (is_planted(bug, planted_bug::trust_unsettled))
    return core::update_defect::trust_unsettled;
  return core::update_defect::none;
}

std::optional<uint8_t> place_among(const core::preference_list& replicas,
                                   core::member_index member) {
  for (uint8_t i = 0; i < replicas.homes; ++i)
    if (replicas[i] == member)
      return i;
  return std::nullopt;
}

} // namespace

update_runner::update_runner(node_context_ptr node, coordinator_config config,
                             uint64_t executor)
  : node_(std::move(node)), config_(std::move(config)), executor_(executor),
    last_number_(node_->wall_us()) {}

std::vector<addressed_op> update_runner::take_operations() {
  return std::exchange(operations_, {});
}

std::vector<finished_update> update_runner::take_finished() {
  return std::exchange(finished_, {});
}

void update_runner::submit(update_client client, core::update_command command) {
  auto name = std::pair{client.keyspace, client.key};
  auto key = keys_.lower_bound(name);
  if (key == keys_.end() || key->first != name)
    key = keys_.emplace_hint(
      key, std::move(name),
      key_state{core::update_core{executor_, defect_of(config_.planted)}});
  // The gateways limit the requests in flight, and with them this queue.
  command.ticket = ++last_number_;
  clients_.emplace(command.ticket, std::move(client));
  key->second.protocol.submit(std::move(command));
  act(key);
}

bool update_runner::advance(const core::cluster_view& view,
                            const router& route) {
  if (runnable_.empty() && paused_.empty())
    return false;
  auto now_us = node_->exact_us();
  auto is_rested = now_us >= resume_us_;
  if (is_rested && !paused_.empty()) {
    runnable_.push_back(paused_.front());
    paused_.pop_front();
  }
  for (auto until_us = now_us + update_slice_us;
       !runnable_.empty() && now_us < until_us; now_us = node_->exact_us()) {
    auto key = runnable_.front();
    runnable_.pop_front();
    const auto& protocol = key->second.protocol;
    if (protocol.current() == update_state::executing)
      execute(key, view, until_us);
    else if (protocol.current() == update_state::ready && !protocol.empty())
      start_round(key, route);
    key->second.scheduled = protocol.current() == update_state::executing;
    if (key->second.scheduled)
      paused_.push_back(key);
    act(key);
  }
  // During a pause, the call that ends it is already scheduled.
  if (!is_rested || (runnable_.empty() && paused_.empty()))
    return false;
  resume_us_ = now_us + pause_us;
  return true;
}

void update_runner::start_round(key_ref key, const router& route) {
  auto& state = key->second;
  auto& protocol = state.protocol;
  rounds_.erase(state.round);
  state.route = route(key->first.first, key->first.second, protocol.front());
  state.refused = 0;
  state.held = {};
  if (state.route.may_recover) {
    protocol.back_off();
  } else if (state.route.code != errc::none) {
    protocol.reject();
  } else {
    state.round = ++last_number_;
    rounds_.emplace(state.round, key);
    protocol.start(state.route.plan, node_->wall_us());
  }
}

void update_runner::execute(key_ref key, const core::cluster_view& view,
                            uint64_t until_us) {
  auto& state = key->second;
  const auto* keyspace = view.find_keyspace(key->first.first);
  // The replicas would refuse the proposal.
  if (keyspace == nullptr
      || state.route.view->id() < keyspace->changed_in(state.route.slot)
      || state.protocol.deadline_us() <= node_->wall_us()) {
    state.protocol.back_off();
    return;
  }
  core::update_context context;
  context.procedures = node_->procedures;
  context.max_value_bytes = config_.max_value_bytes;
  context.expired_ms = node_->expired_us() / core::us_per_ms;
  context.now_ms = context.expired_ms + clock_doubt_ms(*node_);
  context.emptied_us = keyspace->emptied_us;
  context.now_us = [&node = *node_] {
    return node.exact_us();
  };
  for (auto is_last = false;
       !is_last && state.protocol.current() == update_state::executing;) {
    is_last = node_->exact_us() >= until_us;
    state.protocol.execute(context, is_last);
  }
}

void update_runner::on_answer(core::member_index from, replica_answer& answer) {
  auto round = answer.id >> 8;
  auto of_accept = (answer.id & accept_bit) != 0;
  if (of_accept)
    lagging_.on_answer(round, from, answer.kind == answer_kind::durable,
                       node_->wall_us(), operations_);
  auto found = rounds_.find(round);
  if (found == rounds_.end())
    return;
  auto key = found->second;
  auto& state = key->second;
  auto place = place_among(state.route.replicas, from);
  auto phase = of_accept ? update_state::accepting : update_state::preparing;
  if (!place || state.protocol.current() != phase)
    return;
  if (of_accept && answer.kind == answer_kind::durable) {
    state.protocol.accepted(*place);
  } else if (!of_accept && answer.kind == answer_kind::record) {
    state.held.absorb(std::move(answer.charge));
    state.protocol.promised(*place, answer.bytes.str(), answer.contested,
                            answer.known_requests, node_->wall_us());
  } else {
    report_failure(state, *place, answer);
  }
  act(key);
}

void update_runner::report_failure(key_state& state, uint8_t place,
                                   const replica_answer& answer) {
  auto why = classify(answer.code);
  auto& route = state.route;
  if (why >= update_failure::permanent) {
    route.code = answer.code;
    route.text = "replica " + route.view->at(route.replicas[place]).name
                 + " reported " + to_string(answer.code)
                 + (answer.text.empty() ? "" : ": " + answer.text);
  }
  if (state.protocol.current() == update_state::accepting)
    state.refused |= core::only(place);
  state.protocol.failed(place, why, answer.stamp, node_->wall_us());
}

void update_runner::on_disconnect(core::member_index member) {
  for (auto i = keys_.begin(); i != keys_.end();) {
    auto key = i++;
    if (auto place = place_among(key->second.route.replicas, member)) {
      report_failure(key->second, *place, refusal(0, errc::connection_lost));
      act(key);
    }
  }
}

void update_runner::tick() {
  auto now_us = node_->wall_us();
  for (auto i = keys_.begin(); i != keys_.end();) {
    auto key = i++;
    key->second.protocol.tick(now_us);
    act(key);
  }
  lagging_.tick(now_us, operations_);
}

replica_op update_runner::operation(key_ref key, replica_verb verb) const {
  const auto& state = key->second;
  replica_op op;
  if (verb == replica_verb::prepare)
    op.emplace<replica_prepare>().executor = executor_;
  else if (verb == replica_verb::accept)
    op.emplace<replica_accept>();
  else
    op.emplace<replica_release>();
  op.epoch = state.route.view->id();
  op.keyspace = key->first.first;
  op.slot = state.route.slot;
  op.key = key->first.second;
  op.as<round_step>().ballot = state.protocol.ballot();
  op.as<round_step>().round = executor_ + state.round;
  if (verb == replica_verb::release) {
    op.id = ticket::nobody().pack();
    op.deadline_us = node_->wall_us() + config_.linger_us;
  } else {
    op.id = state.round << 8 | ticket::max_purpose
            | (verb == replica_verb::accept ? accept_bit : 0);
    op.deadline_us = state.protocol.deadline_us();
  }
  return op;
}

void update_runner::send(key_ref key, core::home_set to, replica_verb verb,
                         const core::update_core::actions& what) {
  const auto& replicas = key->second.route.replicas;
  core::shared_bytes proposal;
  if (verb == replica_verb::accept && to != 0)
    proposal = core::shared_bytes::copy_of(*what.proposal);
  for (uint8_t i = 0; i < replicas.homes; ++i) {
    if (!core::contains(to, i))
      continue;
    auto op = operation(key, verb);
    op.as<round_step>().requests = what.requests;
    if (auto* accept = op.find<replica_accept>()) {
      accept->record = proposal;
      accept->uses_reserve = !what.adds_data;
    }
    add_to_batch(operations_, {replicas[i], std::move(op)});
  }
}

void update_runner::act(key_ref key) {
  auto& state = key->second;
  auto what = state.protocol.take_actions();
  send(key, what.prepare, replica_verb::prepare, what);
  send(key, what.accept, replica_verb::accept, what);
  send(key, what.release, replica_verb::release, what);
  if (what.chosen != 0) {
    const auto& route = state.route;
    lagging_.track(state.round,
                   {route.view, route.replicas, what.chosen,
                    state.refused | ~route.plan.reachable,
                    operation(key, replica_verb::release), node_->wall_us()},
                   operations_);
  }
  for (auto& result : what.results)
    finish(state, std::move(result));
  if (state.scheduled)
    return;
  if (state.protocol.empty()) {
    rounds_.erase(state.round);
    keys_.erase(key);
  } else if (state.protocol.current() == update_state::ready
             || state.protocol.current() == update_state::executing) {
    state.scheduled = true;
    runnable_.push_back(key);
  }
}

void update_runner::finish(const key_state& state, core::update_result result) {
  const auto& route = state.route;
  client_answer a;
  a.answered = core::count(state.protocol.succeeded());
  a.needed = route.plan.need.needed();
  a.execution.set_usual(result.execution_ns);
  switch (result.outcome) {
    case core::update_outcome::done:
      a.homes = true;
      a.reply = std::move(result.reply);
      break;
    case core::update_outcome::has_siblings:
      a.code = errc::too_many_siblings;
      a.text = "the key has several values: put one with their context first";
      break;
    case core::update_outcome::not_applied:
      a.code = route.code != errc::none ? route.code : errc::unavailable;
      a.text = route.code != errc::none
                 ? route.text
                 : "the command timed out and was not applied; retry it, or "
                   "split it if it is a long transaction";
      break;
    case core::update_outcome::unknown:
      // No release of the client library retries this code.
      a.code = errc::timed_out;
      a.maybe_written = true;
      a.text = "the command may or may not have been applied; read the key "
               "before you retry";
      if (!route.text.empty())
        a.text += " (" + route.text + ")";
      break;
  }
  add_to_batch(finished_, {std::move(clients_.extract(result.ticket).mapped()),
                           std::move(a), std::move(result.record)});
}

} // namespace covey
