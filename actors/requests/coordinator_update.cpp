// Connects the coordinator to its update_runner.

#include "covey/actors/requests/coordinator.hpp"
#include "covey/core/updates/update_level.hpp"

#include <algorithm>
#include <utility>

namespace covey {

namespace {

std::shared_ptr<const core::key_transaction>
single_step(std::vector<std::string> arguments) {
  auto result = std::make_shared<core::key_transaction>();
  result->steps.push_back(std::move(arguments));
  return result;
}

} // namespace

void coordinator_state::submit_update(const request& r,
                                      core::update_command command) {
  command.deadline_us = r.deadline_us;
  command.level = r.level;
  command.local = r.local;
  updates_->submit(
    {r.from, r.id, r.verb, r.keyspace->id, r.key, r.latest_only, r.records},
    std::move(command));
}

void coordinator_state::start_update(const request& r, client_op& op) {
  core::update_command command;
  if (op.as<client_mutate>().transaction) {
    command.kind = core::update_kind::transaction;
    command.body = std::move(op.as<client_mutate>().transaction);
  } else if (auto arguments = core::decode_arguments(op.payload())) {
    command.body = single_step(std::move(*arguments));
  } else {
    refuse(r, op, errc::bad_message);
    return;
  }
  ++node->worker.counters.puts;
  // Redis clients never learn the request id.
  if (!op.latest_only && config.planted != planted_bug::rerun_retried
      && config.planted != planted_bug::rerun_adopted)
    command.request = op.as<client_write>().request;
  command.retried = op.as<client_write>().repeated
                    && config.planted != planted_bug::rerun_retried;
  command.latest_only = op.as<value_write>().replaces;
  command.default_expiry_ms = op.as<value_write>().expires_at_ms;
  command.random = op.as<client_write>().request.low;
  submit_update(r, std::move(command));
}

bool coordinator_state::orders_with_updates(
  const request& r, const core::requirement& need) const {
  // A LOCAL level must not depend on other data centres.
  return need.overlaps_itself()
         && (one_data_centre_ || !core::is_local(r.level));
}

bool coordinator_state::reorder_put(request& r) {
  const auto& put = r.as<pending_put>();
  if (!r.contested || now_us_ >= put.reorder_by_us
      || !orders_with_updates(r, put.progress.need())
      || !put.progress.met_by_homes()
      || config.planted == planted_bug::ignore_contested_write)
    return false;
  auto stored
    = core::decode_record(std::get<pending_put::replicating>(put.phase).record);
  const auto* written = stored ? core::latest_sibling(*stored) : nullptr;
  if (written == nullptr || written->stamp != put.stamp)
    return false;
  std::vector<std::string> step{written->tombstone ? "del" : "set", r.key};
  if (!written->tombstone) {
    step.emplace_back(written->value);
    if (written->expires_at_ms != 0)
      step.insert(step.end(), {"pxat", std::to_string(written->expires_at_ms)});
  }
  core::update_command command;
  command.kind = core::update_kind::plain_write;
  command.body = single_step(std::move(step));
  command.latest_only = true;
  command.write_stamp = put.stamp;
  r.deadline_us = std::min(r.deadline_us, put.reorder_by_us);
  submit_update(r, std::move(command));
  return true;
}

update_route
coordinator_state::route_update(uint32_t keyspace, const std::string& key,
                                const core::update_command& command) {
  update_route result;
  result.view = view;
  request r;
  r.verb = client_verb::put;
  r.key = key;
  r.local = command.local;
  if (!find_homes(r, keyspace)) {
    result.code = errc::unknown_keyspace;
    return result;
  }
  result.slot = r.slot;
  result.replicas = r.list;
  r.level = {core::consistency_level::quorum, 0};
  auto& plan = result.plan;
  const auto* need = requirement_for(r);
  if (need != nullptr) {
    plan.need = *need;
    r.level = core::level_of_update(
      command.level,
      std::max(core::count(r.list.before), core::count(r.list.after)),
      !one_data_centre_);
    need = requirement_for(r);
  }
  if (need == nullptr) {
    result.code = errc::unknown_level;
    result.text = "the replicas of keyspace " + r.keyspace->name
                  + " cannot meet " + core::to_string(r.level);
    return result;
  }
  // Rounds at any two levels must share a replica.
  if (r.level.level != core::consistency_level::quorum)
    plan.need = core::everywhere(std::move(plan.need), *need);
  plan.reachable = core::first_homes(r.home_count()) & ~unreachable_homes(r);
  plan.policy = r.keyspace->policy;
  plan.date_us = node->date_us();
  if (!plan.need.met(plan.reachable)) {
    result.code = errc::unavailable;
    result.may_recover = homes_may_come(r);
    if (need->met(plan.reachable))
      r.level = {core::consistency_level::quorum, 0};
    result.text = describe(r, need->met(plan.reachable) ? plan.need : *need,
                           plan.reachable, "reachable");
  }
  return result;
}

bool coordinator_state::advance_updates() {
  auto has_more = updates_->advance(*view, [this](const auto&... xs) {
    return route_update(xs...);
  });
  for (auto& [to, op] : updates_->take_operations()) {
    auto& batch = to == node->self
                    ? to_replicas_[core::shard_of(op.slot, node->shards)]
                    : to_links_[to];
    batch.push_back(std::move(op));
  }
  for (auto& [client, a, bytes] : updates_->take_finished()) {
    request r;
    r.keyspace = view->find_keyspace(client.keyspace);
    r.key = std::move(client.key);
    r.latest_only = client.latest_only;
    r.records = client.records;
    auto is_get = client.verb == client_verb::get;
    if (bytes && a.code == errc::none && (is_get || !r.latest_only)) {
      auto stored = core::decode_record(*bytes).value();
      if (is_get)
        fill_get_answer(r, stored, a);
      else if (stored.siblings.size() == 1)
        a.context = context_of(r, stored);
    }
    send(client.from, client.id, client.verb, std::move(a));
  }
  return has_more;
}

} // namespace covey
