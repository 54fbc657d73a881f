// The coordinator's stand-ins: who keeps what a home cannot take.

#include "covey/actors/requests/coordinator.hpp"

namespace covey {

using core::put_core;

namespace {

/// A home that takes longer than this many times what it usually takes is slow.
constexpr uint64_t usual_waits = 4;

/// Levels that count by data centre.
bool by_data_centre(core::consistency_level x) {
  return x == core::consistency_level::local_one
         || x == core::consistency_level::local_quorum
         || x == core::consistency_level::each_quorum;
}

} // namespace

bool coordinator_state::counts(const request& r, uint8_t home,
                               core::member_index by) const {
  const auto& members = view->epoch().members;
  return !by_data_centre(r.level.level)
         || members[r.list[home]].data_centre == members[by].data_centre;
}

uint8_t coordinator_state::pick_fallback(const request& r, uint8_t home) const {
  const auto& members = view->epoch().members;
  const auto& progress = r.as<pending_put>().progress;
  auto elsewhere = put_core::here;
  for (uint32_t i = r.list.homes; i < r.list.size; ++i) {
    auto place = static_cast<uint8_t>(i);
    auto m = r.list[i];
    if (progress.used(place) || m == node->self || !takes_writes(m))
      continue;
    if (members[m].data_centre == members[r.list[home]].data_centre)
      return place;
    if (elsewhere == put_core::here)
      elsewhere = place;
  }
  return elsewhere;
}

bool coordinator_state::plan_stand_ins(request& r) const {
  core::home_set avoided = 0;
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (!takes_writes(r.list[i]))
      avoided |= core::only(i);
  // Those that are suspected are asked all the same when nobody else is left.
  if (stand_in_for(r, avoided))
    return true;
  auto& progress = r.as<pending_put>().progress;
  progress = put_core{progress.need(), progress.strict(), r.home_count()};
  return stand_in_for(r, unreachable_homes(r));
}

bool coordinator_state::stand_in_for(request& r, core::home_set avoided) const {
  auto& put = r.as<pending_put>();
  auto& progress = put.progress;
  // A parked record is kept for every home, so that one hand-over ends it.
  put.absent = put.parked ? progress.all() : 0;
  auto self_place = own_fallback(r);
  auto stands = !put.parked;
  for (uint8_t i = 0; i < r.home_count(); ++i) {
    if (!core::contains(avoided, i))
      continue;
    progress.failed(i);
    if (!stands) {
      stands = true;
      progress.stand_in(i, *self_place, counts(r, i, node->self));
    } else if (auto place = pick_fallback(r, i); place != put_core::here) {
      progress.stand_in(i, place, counts(r, i, r.list[place]));
    } else {
      progress.stand_in(i, put_core::here, false);
      put.absent |= core::only(i);
    }
  }
  return progress.possible();
}

uint64_t coordinator_state::owed_until() const {
  return node->wall_us() + config.linger_us;
}

void coordinator_state::send_hint(const request& r, uint8_t home,
                                  uint8_t place) {
  auto kept_here = place == put_core::here;
  auto op = op_for(r, kept_here ? home : place, replica_hint{},
                   kept_here ? keeping : hinting);
  op.as<missed_write>().hint_for = view->at(r.list[home]).id;
  op.deadline_us = owed_until();
  if (kept_here) {
    ask_here(r, std::move(op));
    return;
  }
  op.as<replica_hint>().record
    = std::get<pending_put::replicating>(r.as<pending_put>().phase).record;
  ask(r, place, std::move(op));
}

void coordinator_state::attend(request& r) {
  auto& put = r.as<pending_put>();
  const auto* committed = std::get_if<pending_put::replicating>(&put.phase);
  if (committed == nullptr)
    return;
  auto lacking = put.progress.unattended();
  for (uint8_t i = 0; i < r.home_count(); ++i) {
    if (!core::contains(lacking, i))
      continue;
    auto m = r.list[i];
    auto place
      = committed->record.empty() ? put_core::here : pick_fallback(r, i);
    if (m == node->self && place == put_core::here) {
      put.progress.give_up(i);
      continue;
    }
    // One that is up, but slow, would be loaded more by hints, which are
    // written twice. Beyond a few it may still answer, else its slot is marked
    // in the end.
    if (m != node->self && takes_writes(m)) {
      if (!spare_[m].open(node->wall_us()))
        continue;
      spare_[m].take(1);
    }
    put.progress.stand_in(
      i, place, place != put_core::here && counts(r, i, r.list[place]));
    // A parked record is kept for every home from the start.
    if (place != put_core::here || !put.parked)
      send_hint(r, i, place);
  }
}

void coordinator_state::lose_patience(live_request r) {
  auto& put = r->as<pending_put>();
  if (put.handed_on != 0)
    go_around(*r);
  if (!put.committed() || now_us_ < r->started_us + config.put_patience_us)
    return;
  auto waited_us = now_us_ - r->started_us;
  // One that takes its time with all it is asked is loaded, and hints, which
  // are written twice, would load it and us more.
  for (uint8_t i = 0; i < r->home_count(); ++i)
    if (core::contains(put.progress.unsettled(), i) && r->list[i] != node->self
        && waited_us >= usual_waits * durable_after_us_[r->list[i]])
      put.progress.slow(i);
  go_on(std::move(r));
}

void coordinator_state::linger(request& r) const {
  r.deadline_us = now_us_ + config.linger_us;
}

void coordinator_state::expire_put(live_request r) {
  auto& put = r->as<pending_put>();
  auto& progress = put.progress;
  if (!progress.answered()) {
    client_answer a;
    a.code = errc::timed_out;
    a.maybe_written = true;
    a.answered = core::count(progress.counted());
    a.needed = progress.need().needed();
    a.text = describe(*r, progress.need(), progress.counted());
    answer(*r, std::move(a));
    progress.close();
    linger(*r);
    conclude(std::move(r));
    return;
  }
  // Nobody keeps a hint: repair has to find what they miss.
  for (uint8_t i = 0; i < r->home_count() && put.committed(); ++i) {
    if (!core::contains(progress.unsettled(), i) || r->list[i] == node->self)
      continue;
    auto op = op_for(*r, i, replica_mark{}, keeping);
    op.as<missed_write>().hint_for = view->at(r->list[i]).id;
    op.deadline_us = owed_until();
    ask_here(*r, std::move(op));
  }
  forget(std::move(r));
}

} // namespace covey
