#include "covey/actors/coordinator/update_path.hpp"

#include "covey/actors/coordinator/read_results.hpp"
#include "covey/core/leaderless/caspaxos/mutation.hpp"
#include "covey/core/leaderless/caspaxos/update_level.hpp"

#include <algorithm>
#include <utility>

namespace covey {

update_path::update_path(path_context& cx)
  : cx_(cx), runner_(cx.node, cx.config,
                     (cx.node->me().id.high ^ cx.node->me().id.low) | 1) {}

void update_path::submit(const pending_request& r,
                         core::update_command command) {
  command.deadline_us = r.deadline_us;
  command.level = r.level;
  command.local = r.local;
  runner_.submit({r.from, r.id, r.verb, r.keyspace->id, r.key.str(),
                  r.latest_only, r.records},
                 std::move(command));
}

void update_path::start(const pending_request& r, client_mutate& mutation) {
  core::update_command command;
  if (mutation.transaction) {
    command.kind = core::update_kind::transaction;
    command.body = std::move(mutation.transaction);
  } else if (auto decoded = core::decode_mutation(mutation.command.view())) {
    command = std::move(*decoded);
  } else {
    cx_.responses.reject(r, errc::bad_message);
    return;
  }
  ++cx_.new_puts;
  auto planted = cx_.config.planted;
  // Redis clients never learn the request id.
  if (!r.latest_only && !is_planted(planted, planted_bug::rerun_retried)
      && !is_planted(planted, planted_bug::rerun_adopted))
    command.request = mutation.request;
  command.retried
    = mutation.repeated && !is_planted(planted, planted_bug::rerun_retried);
  command.latest_only = mutation.replaces;
  command.default_expiry_ms = mutation.expires_at_ms;
  command.random = mutation.request.low;
  submit(r, std::move(command));
}

bool update_path::orders(const pending_request& r,
                         const core::requirement& need) const {
  // A LOCAL level must not depend on other data centres.
  return need.overlaps_itself()
         && (cx_.router.one_data_centre() || !core::is_local(r.level));
}

void update_path::settle_get(const pending_request& r) {
  core::update_command read;
  read.kind = core::update_kind::read;
  submit(r, std::move(read));
}

bool update_path::settle_put(pending_request& r) {
  const auto& put = r.as<pending_put>();
  if (!r.contested || cx_.now_us >= put.reorder_by_us
      || !orders(r, put.progress.need()) || !put.progress.met_by_homes()
      || is_planted(cx_.config.planted, planted_bug::ignore_contested_write))
    return false;
  auto stored = core::decode_record(put.record().view());
  const auto* written = stored ? core::latest_sibling(*stored) : nullptr;
  if (written == nullptr || written->stamp != put.stamp)
    return false;
  r.deadline_us = std::min(r.deadline_us, put.reorder_by_us);
  submit(r, core::repeat_write(*written));
  return true;
}

update_route update_path::route(uint32_t keyspace, const std::string& key,
                                const core::update_command& command) {
  update_route result;
  result.view = cx_.router.view();
  pending_request r;
  r.verb = client_verb::put;
  r.key = key;
  r.local = command.local;
  if (!cx_.planner.locate(r, keyspace)) {
    result.code = errc::unknown_keyspace;
    return result;
  }
  result.slot = r.slot;
  result.replicas = r.list;
  r.level = {core::consistency_level::quorum, 0};
  auto& plan = result.plan;
  const auto* need = cx_.planner.requirement(r);
  if (need != nullptr) {
    plan.need = *need;
    r.level = core::level_of_update(
      command.level,
      std::max(core::count(r.list.before), core::count(r.list.after)),
      !cx_.router.one_data_centre());
    need = cx_.planner.requirement(r);
  }
  if (need == nullptr) {
    result.code = errc::unknown_level;
    result.text = "the replicas of keyspace " + r.keyspace->name
                  + " cannot meet " + core::to_string(r.level);
    return result;
  }
  // Rounds at any two levels must share a replica.
  if (r.level.level != core::consistency_level::quorum)
    plan.need = core::everywhere(plan.need, *need);
  plan.reachable
    = core::first_homes(r.home_count()) & ~cx_.router.unreachable(r.list);
  plan.policy = r.keyspace->policy;
  plan.date_us = cx_.node->date_us();
  if (!plan.need.met(plan.reachable)) {
    result.code = errc::unavailable;
    result.may_recover = cx_.router.expects_replica(r.list, cx_.now_us);
    if (need->met(plan.reachable)) {
      r.level = {core::consistency_level::quorum, 0};
      need = &plan.need;
    }
    result.text = cx_.planner.explain(r, *need, plan.reachable, "reachable");
    if (core::is_local(command.level) && !cx_.router.one_data_centre())
      result.text += "; this command needs a majority of all data centres' "
                     "replicas, unless the keyspace has the policy 'mergeable'";
  }
  return result;
}

bool update_path::advance() {
  const auto& view = *cx_.router.view();
  auto has_more = runner_.advance(view, [this](const auto&... xs) {
    return route(xs...);
  });
  auto operations = runner_.take_operations();
  for (auto& [to, op] : operations)
    add_to_batch(cx_.router.batch_for(to, op.slot), std::move(op));
  recycle(operations);
  auto finished = runner_.take_finished();
  for (auto& [client, a, bytes] : finished) {
    pending_request r;
    r.keyspace = view.find_keyspace(client.keyspace);
    r.key = client.key;
    r.latest_only = client.latest_only;
    r.records = client.records;
    auto is_get = client.verb == client_verb::get;
    if (bytes && a.code == errc::none && (is_get || !r.latest_only)) {
      auto stored = core::decode_record(*bytes).value();
      if (is_get)
        add_read_result(cx_, r, stored, a);
      else if (stored.siblings.size() == 1)
        a.context = read_context(cx_, r, stored);
    }
    cx_.responses.add(client.from, client.id, client.verb, std::move(a));
  }
  recycle(finished);
  return has_more;
}

} // namespace covey
