#include "covey/actors/coordinator/write_fanout.hpp"

#include <optional>
#include <utility>

namespace covey {

namespace {

/// The members of `replicas` that share a remote data centre with `first`.
core::home_set remote_group(const path_context& cx, const pending_request& r,
                            core::home_set replicas, uint8_t first) {
  const auto& data_centre = cx.member(r, first).data_centre;
  if (data_centre == cx.node->me().data_centre
      || is_planted(cx.config.planted, planted_bug::two_copies_cross))
    return 0;
  core::home_set result = 0;
  for (auto i = first; i < r.home_count(); ++i)
    if (core::contains(replicas, i)
        && cx.member(r, i).data_centre == data_centre)
      result |= core::only(i);
  return result;
}

std::optional<uint8_t> pick_relay(const replica_router& router,
                                  const pending_request& r,
                                  core::home_set group) {
  if (core::count(group) < 2)
    return std::nullopt;
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (core::contains(group, i) && router.takes_writes(r.list[i]))
      return i;
  return std::nullopt;
}

replica_write& send_record(path_context& cx, const pending_request& r,
                           uint8_t replica) {
  const auto& put = r.as<pending_put>();
  auto& write = cx.send<replica_write>(r, replica, op_purpose::request);
  write.record = put.record();
  write.uses_reserve = put.uses_reserve;
  return write;
}

} // namespace

void write_directly(path_context& cx, const pending_request& r,
                    uint8_t replica) {
  send_record(cx, r, replica);
}

void write_to_replicas(path_context& cx, pending_request& r,
                       core::home_set replicas) {
  auto& put = r.as<pending_put>();
  COVEY_CHECK(put.committed());
  while (replicas != 0) {
    auto i = *core::places_in(replicas);
    auto group
      = cx.router.one_data_centre() ? 0 : remote_group(cx, r, replicas, i);
    auto relay = pick_relay(cx.router, r, group);
    auto& write = send_record(cx, r, relay.value_or(i));
    replicas &= ~(relay ? group : core::only(i));
    if (!relay)
      continue;
    for (auto j : core::places_in(group & ~core::only(*relay))) {
      put.relayed |= core::only(j);
      if (is_planted(cx.config.planted, planted_bug::trust_carrier))
        put.progress.durable(j);
      write.relay_to.emplace_back(cx.member(r, j).id,
                                  r.ticket_for(j, op_purpose::relay).pack());
    }
  }
}

void bypass_slow_relays(path_context& cx, pending_request& r) {
  auto& put = r.as<pending_put>();
  if (put.relayed == 0 || put.record().empty()
      || cx.elapsed_us(r) < cx.config.put_patience_us / 2)
    return;
  auto waiting = std::exchange(put.relayed, 0) & put.progress.unsettled();
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (core::contains(waiting, i) && cx.router.reachable(r.list[i]))
      write_directly(cx, r, i);
}

} // namespace covey
