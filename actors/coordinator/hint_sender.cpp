#include "covey/actors/coordinator/hint_sender.hpp"

#include <utility>

namespace covey {

using core::put_core;

bool hint_sender::counts(const pending_request& r, uint8_t replica,
                         uint8_t place) const {
  return place != put_core::here
         && (!counts_by_data_centre(r.level)
             || cx_.member(r, replica).data_centre
                  == cx_.member(r, place).data_centre);
}

uint8_t hint_sender::pick_fallback(const pending_request& r,
                                   uint8_t replica) const {
  const auto& progress = r.as<pending_put>().progress;
  auto remote = put_core::here;
  for (auto place = r.home_count(); place < r.list.size; ++place) {
    auto m = r.list[place];
    if (progress.used(place) || m == cx_.node->self
        || !cx_.router.takes_writes(m))
      continue;
    if (cx_.member(r, place).data_centre == cx_.member(r, replica).data_centre)
      return place;
    if (remote == put_core::here)
      remote = place;
  }
  return remote;
}

bool hint_sender::assign_fallbacks(pending_request& r) const {
  core::home_set avoided = 0;
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (!cx_.router.takes_writes(r.list[i]))
      avoided |= core::only(i);
  if (assign(r, avoided))
    return true;
  // With too few fallbacks, try the suspected replicas after all.
  auto& progress = r.as<pending_put>().progress;
  progress = put_core{progress.need(), progress.strict(), r.home_count()};
  return assign(r, cx_.router.unreachable(r.list));
}

bool hint_sender::assign(pending_request& r, core::home_set avoided) const {
  auto& put = r.as<pending_put>();
  auto& progress = put.progress;
  // A coordinating fallback stores hints for all replicas, and counts for one.
  put.absent = put.parked ? progress.all() : 0;
  auto use_self = put.parked;
  for (auto i : core::places_in(avoided)) {
    progress.failed(i);
    auto place = std::exchange(use_self, false) ? *cx_.router.own_place(r.list)
                                                : pick_fallback(r, i);
    progress.set_fallback(i, place, counts(r, i, place));
    if (place == put_core::here)
      put.absent |= core::only(i);
  }
  return progress.possible();
}

replica_op& hint_sender::enqueue(core::member_index to,
                                 const pending_request& r, uint8_t place,
                                 op_purpose::type why) {
  auto& op = add_to_batch(cx_.router.batch_for(to, r.slot));
  r.address(op, place, why);
  // The replica needs the write even after the client's deadline.
  op.deadline_us = cx_.node->wall_us() + cx_.config.linger_us;
  return op;
}

void hint_sender::send(const pending_request& r, uint8_t replica,
                       uint8_t place) {
  missed_write missed{cx_.member(r, replica).id};
  if (place == put_core::here)
    enqueue(cx_.node->self, r, replica, op_purpose::local_hint).body
      = replica_hint{missed, {}};
  else
    enqueue(r.list[place], r, place, op_purpose::remote_hint).body
      = replica_hint{missed, r.as<pending_put>().record()};
}

bool hint_sender::take_slow_hint(core::member_index m) {
  auto rate = cx_.config.slow_hints_per_s.get();
  if (slow_hints_.size() <= m)
    slow_hints_.resize(m + size_t{1}, core::token_bucket{rate, rate});
  if (!slow_hints_[m].open(cx_.node->wall_us()))
    return false;
  slow_hints_[m].take(1);
  return true;
}

void hint_sender::cover_missing(pending_request& r) {
  auto& put = r.as<pending_put>();
  if (!put.committed())
    return;
  for (auto i : core::places_in(put.progress.unattended())) {
    auto m = r.list[i];
    auto place = put.record().empty() ? put_core::here : pick_fallback(r, i);
    if (m == cx_.node->self && place == put_core::here) {
      put.progress.give_up(i);
      continue;
    }
    // Hints are written twice, and would add load to a slow replica. Above the
    // limit it either still responds, or its slot is marked for repair.
    if (m != cx_.node->self && cx_.router.takes_writes(m) && !take_slow_hint(m))
      continue;
    put.progress.set_fallback(i, place, counts(r, i, place));
    // A coordinating fallback already has local hints for all replicas.
    if (place != put_core::here || !put.parked)
      send(r, i, place);
  }
}

void hint_sender::mark_unsettled(const pending_request& r) {
  const auto& put = r.as<pending_put>();
  for (uint8_t i = 0; i < r.home_count() && put.committed(); ++i)
    if (core::contains(put.progress.unsettled(), i)
        && r.list[i] != cx_.node->self)
      enqueue(cx_.node->self, r, i, op_purpose::local_hint).body
        = replica_mark{{cx_.member(r, i).id}};
}

} // namespace covey
