// The coordinator's puts that others are to coordinate.

#include "covey/actors/requests/coordinator.hpp"
#include "covey/messages/convert.hpp"

#include <algorithm>

namespace covey {

void coordinator_state::start_forward(live_request r, client_op& op) {
  ++node->worker.counters.forwards;
  auto& put = r->kind.emplace<forwarded_put>();
  put.op = std::move(op);
  auto self_place = own_place(*r);
  // A home whose disk is full: another one may coordinate.
  if (self_place)
    put.sent |= core::only(*self_place);
  if (auto next = next_coordinator(*r)) {
    hand_to(std::move(r), *next);
    return;
  }
  if (homes_may_come(*r)) {
    await_homes(std::move(r));
    return;
  }
  if (self_place)
    refuse(*r, put.op, errc::disk_full);
  else
    refuse(*r, put.op, errc::unavailable, "none of the homes can be reached");
  forget(std::move(r));
}

std::optional<uint8_t> coordinator_state::next_coordinator(request& r) const {
  auto& put = r.as<forwarded_put>();
  // One elsewhere would have to wait for those here all the same.
  auto local = r.level.level == core::consistency_level::local_quorum
               || r.level.level == core::consistency_level::local_one;
  for (auto i : order_of(r)) {
    auto away = view->at(r.list[i]).data_centre != local_to(r);
    if (core::contains(put.sent, i) || (local && away))
      continue;
    put.sent |= core::only(i);
    return i;
  }
  return next_fallback(r);
}

std::optional<uint8_t> coordinator_state::next_fallback(request& r) const {
  auto& put = r.as<forwarded_put>();
  // A home that lives and refuses is to be spared, not circumvented.
  if (is_strict(put.op, *r.keyspace) || put.home_spoke)
    return std::nullopt;
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (r.list[i] != node->self && takes_writes(r.list[i]))
      return std::nullopt;
  for (auto i = r.list.homes; i < r.list.size; ++i) {
    if (core::contains(put.sent, i) || !takes_writes(r.list[i]))
      continue;
    put.sent |= core::only(i);
    if (r.list[i] != node->self || !node->disk.full)
      return static_cast<uint8_t>(i);
  }
  return std::nullopt;
}

uint64_t coordinator_state::begins_by(request& r) const {
  auto& put = r.as<forwarded_put>();
  auto sent = put.sent;
  auto is_last = !next_coordinator(r);
  put.sent = sent;
  if (is_last)
    return put.op.as<client_write>().begin_by_us;
  auto next_us = r.started_us + config.patience_us * (r.impatient + 1);
  return put.op.as<client_write>().begin_by_us == 0
           ? next_us
           : std::min(next_us, put.op.as<client_write>().begin_by_us);
}

void coordinator_state::hand_to(live_request r, uint8_t place) {
  auto& put = r->as<forwarded_put>();
  if (r->list[place] == node->self) {
    r->maybe_written = r->maybe_written || put.awaited != 0;
    auto op = std::move(put.op);
    const auto& need = *requirement_for(*r);
    start_put(std::move(r), op, need, true);
    return;
  }
  put.op.as<client_write>().repeated = r->maybe_written || put.awaited != 0;
  put.awaited |= core::only(place);
  put.op.as<client_write>().parked
    = put.op.as<client_write>().parked || place >= r->home_count();
  put.op.epoch = r->view->id();
  put.op.local = local_to(*r);
  auto op = op_for(*r, place, replica_forward{}, forwarding);
  auto message = to_wire(put.op, *r->keyspace);
  message.set_begin_by_us(begins_by(*r));
  op.as<replica_forward>().request = message.SerializeAsString();
  ask(*r, place, std::move(op));
}

void coordinator_state::forward_answer(live_request r, const ticket& asked,
                                       replica_answer& a) {
  auto& put = r->as<forwarded_put>();
  // Given up already; only that it was done would be news.
  if (!core::contains(put.awaited, asked.place)
      && a.kind != answer_kind::forwarded)
    return;
  put.awaited &= ~core::only(asked.place);
  client_answer result;
  wire::PutReply reply;
  if (a.kind == answer_kind::forwarded && reply.ParseFromString(a.bytes)) {
    result = from_wire(reply);
    put.home_spoke = put.home_spoke || asked.place < r->home_count();
  } else {
    result.code = a.code == errc::none ? errc::connection_lost : a.code;
    // A link that is down or full, or that took it up too late, has sent
    // nothing.
    result.maybe_written = a.code != errc::unavailable
                           && a.code != errc::overloaded
                           && a.code != errc::deadline_expired;
  }
  // A home that says that the level was missed has asked all the others.
  auto passed_on
    = is_retryable(result.code)
      || result.code == errc::clock_skew
      // It began too late, and others have it by now.
      || (result.code == errc::deadline_expired && now_us_ < r->deadline_us);
  if (passed_on && result.code != errc::quorum_not_met) {
    r->maybe_written = r->maybe_written || result.maybe_written;
    // The same request id makes it safe to hand it to another home.
    if (auto next = next_coordinator(*r)) {
      hand_to(std::move(r), *next);
      return;
    }
    if (put.awaited != 0)
      return;
    // They know other homes: this node is behind, else they would have waited.
    if (result.code == errc::not_owner || result.code == errc::stale_epoch) {
      ++node->cluster.epochs_missed;
      await_epoch(std::move(r));
      return;
    }
    if (r->maybe_written && !result.maybe_written)
      result.code = errc::quorum_not_met;
  }
  // What one home did not do another may have done, or be doing.
  if (result.code != errc::none)
    result.maybe_written
      = result.maybe_written || r->maybe_written || put.awaited != 0;
  answer(*r, std::move(result));
  forget(std::move(r));
}

} // namespace covey
