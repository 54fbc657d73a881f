// The coordinator's requests when an epoch comes:
// docs/internals/design/epochs.md.

#include "covey/actors/requests/coordinator.hpp"

#include <algorithm>

namespace covey {

void coordinator_state::adopt(view_ptr next) {
  now_us_ = node->wall_us();
  earlier_.push_back(std::move(view));
  view = std::move(next);
  grow();
  // Before those that have gone are given up: what was asked of them alone is
  // asked of others first.
  for_each([&](live_request r) {
    // Those that joined a get follow it.
    if (!r->is<joined_get>() && is_outdated(*r))
      plan_anew(std::move(r));
  });
  for (core::member_index m = 0; m < view->members(); ++m)
    if (links[m] != nullptr && view->at(m).state == core::member_state::removed)
      lose(m);
  for (auto& x : early_.leave())
    start_one(x.from, x.op);
}

void coordinator_state::forget_views() {
  std::vector<view_ptr> needed;
  for (auto& x : earlier_) {
    auto used = false;
    table_.each([&](const ticket&, const request& r) {
      used = used || r.view == x.get();
    });
    if (used)
      needed.push_back(std::move(x));
  }
  earlier_ = std::move(needed);
}

bool coordinator_state::is_outdated(const request& r) const {
  if (r.view == view.get())
    return false;
  if (r.awaits_epoch)
    return true;
  const auto* now = view->find_keyspace(r.keyspace->id);
  auto last = r.is<pending_scan>() ? r.as<pending_scan>().last_slot : r.slot;
  for (uint32_t slot = r.slot; slot <= last; ++slot)
    if (now == nullptr
        || r.view->id() < now->changed_in(static_cast<uint16_t>(slot)))
      return true;
  return false;
}

void coordinator_state::plan_anew(live_request r) {
  // The local shard is executing it; what it answers decides.
  if (r->is<pending_put>() && !r->as<pending_put>().committed())
    return;
  // So many epochs in one request's time: it ends at its deadline.
  if (r->plan == ticket::max_plan)
    return;
  ++node->worker.counters.replanned;
  if (r->is<pending_put>()) {
    replicate_anew(std::move(r));
    return;
  }
  if (r->is<pending_get>())
    leave_repairs(*r);
  ++r->plan;
  r->awaits_epoch = false;
  r->failures.fill(errc::none);
  // Only repairs were left, and they may be dropped.
  if (r->is<pending_get>() && r->as<pending_get>().progress.answered())
    forget(std::move(r));
  else if (r->verb == client_verb::put)
    put_anew(std::move(r));
  else
    read_anew(std::move(r));
}

void coordinator_state::read_anew(live_request r) {
  auto found = find_homes(*r, r->keyspace->id);
  const auto* need = found ? requirement_for(*r) : nullptr;
  if (need == nullptr) {
    client_answer a;
    a.code = errc::unknown_level;
    a.text = "the keyspace has changed";
    answer_readers(*r, std::move(a));
    forget(std::move(r));
    return;
  }
  r->held = {};
  if (r->verb == client_verb::get) {
    std::vector<ticket> joined;
    if (r->is<pending_get>())
      joined = std::move(r->as<pending_get>().joined);
    start_reading(std::move(r), *need, std::move(joined));
    return;
  }
  auto& scan = r->as<pending_scan>();
  client_op op;
  op.emplace<client_scan>().slot = r->slot;
  op.as<client_scan>().last_slot = scan.last_slot;
  op.as<client_scan>().prefix = std::move(scan.prefix);
  op.as<client_scan>().max_bytes = scan.max_bytes;
  start_scan(std::move(r), op, *need);
}

void coordinator_state::put_anew(live_request r) {
  client_op op;
  if (r->is<early_put>()) {
    op = std::move(r->as<early_put>().op);
  } else {
    auto& put = r->as<forwarded_put>();
    op = std::move(put.op);
    // The request id makes it one write, whoever executes it.
    r->maybe_written = r->maybe_written || put.awaited != 0;
  }
  op.as<client_write>().parked
    = op.as<client_write>().parked && op.as<client_write>().forwarded;
  begin(std::move(r), op);
}

void coordinator_state::replicate_anew(live_request r) {
  auto& put = r->as<pending_put>();
  // Its hints name its homes of now when they are handed over.
  if (put.parked)
    return;
  std::vector<core::member_index> holders;
  for (uint8_t i = 0; i < r->home_count(); ++i)
    if (core::contains(put.progress.acked(), i))
      holders.push_back(r->list[i]);
  auto answered = put.progress.answered();
  ++r->plan;
  r->awaits_epoch = false;
  r->failures.fill(errc::none);
  put.absent = 0;
  auto found = find_homes(*r, r->keyspace->id);
  const auto* need = found ? requirement_for(*r) : nullptr;
  if (need == nullptr) {
    // Of a level that the new homes cannot meet.
    expire(std::move(r));
    return;
  }
  put.progress = core::put_core{*need, put.progress.strict(), r->home_count()};
  if (answered)
    put.progress.close();
  const auto& record = std::get<pending_put::replicating>(put.phase).record;
  core::home_set to = 0;
  put.handed_on = 0;
  for (uint8_t i = 0; i < r->home_count(); ++i) {
    auto m = r->list[i];
    if (std::find(holders.begin(), holders.end(), m) != holders.end()) {
      put.progress.durable(i);
    } else if (m == node->self) {
      // Committed; its flush is under way.
    } else if (record.empty() || !reachable(m)) {
      put.progress.failed(i);
    } else {
      to |= core::only(i);
    }
  }
  write_to(*r, to, record);
  go_on(std::move(r));
}

bool coordinator_state::has_to_wait(const request& r, const ticket& asked,
                                    const replica_answer& a) {
  if (a.kind != answer_kind::failed || a.code != errc::stale_epoch
      || asked.purpose == keeping)
    return false;
  if (r.is<pending_put>()) {
    // What is parked has no homes to be planned for.
    const auto& put = r.as<pending_put>();
    return put.committed() && !put.parked;
  }
  if (r.is<pending_get>())
    return !r.as<pending_get>().progress.answered();
  return r.is<pending_scan>();
}

void coordinator_state::await_epoch(live_request r) {
  r->awaits_epoch = true;
  // The epoch may be here, and say that nothing of the slot has changed:
  // members that have skipped some know less about that.
  if (is_outdated(*r))
    plan_anew(std::move(r));
}

void coordinator_state::earlier_answer(live_request r, const ticket& asked,
                                       core::member_index from,
                                       const replica_answer& a) {
  // Who has it on disk has it, whatever it was asked under. Of what is handed
  // on `from` is the neighbour.
  if (!r->is<pending_put>() || asked.purpose != asking
      || a.kind != answer_kind::durable)
    return;
  auto& put = r->as<pending_put>();
  if (!put.committed())
    return;
  for (uint8_t i = 0; i < r->home_count(); ++i)
    if (r->list[i] == from)
      put.progress.durable(i);
  conclude(std::move(r));
}

} // namespace covey
