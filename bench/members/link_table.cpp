#include "covey/bench/members/link_table.hpp"

#include "covey/core/flow/backoff.hpp"

#include <algorithm>
#include <utility>

namespace covey::bench {

void link_table::grow(size_t members) {
  links_.resize(members);
  due_ms_.resize(members);
  due_ms_[self_] = UINT64_MAX;
}

void link_table::tick(const core::liveness_view& view) {
  auto now_ms = net_.now_ms();
  for (size_t i = 0; i < due_ms_.size(); ++i) {
    auto m = static_cast<core::member_index>(i);
    if (now_ms >= due_ms_[m])
      tick_link(m, view.state_of(m) != core::health::up);
  }
}

void link_table::tick_link(core::member_index m, bool is_suspected) {
  using action = core::link_heartbeat::action;
  auto& x = links_[m];
  auto idle_ms = core::idle_ping_ms(config.heartbeat_ms,
                                    is_suspected ? 0 : links_.size() - 1);
  auto next = x.up ? x.heartbeat.tick(net_.now_ms(), idle_ms) : action::none;
  if (next == action::ping)
    send(m, link_signal::ping);
  else if (next == action::time_out)
    go_down(m);
  if (!x.up && net_.now_ms() >= x.next_attempt_ms)
    retry(m);
  due_ms_[m] = x.up ? x.heartbeat.due_ms(idle_ms) : x.next_attempt_ms;
}

void link_table::retry(core::member_index m) {
  auto& x = links_[m];
  auto unreachable = links_.size() - 1 - connected_.size();
  auto longest_ms = core::max_redial_ms(config.retry_max_ms, unreachable);
  x.next_attempt_ms = net_.now_ms()
                      + core::backoff_ms(x.retries++, config.retry_min_ms,
                                         longest_ms, random_());
  if (self_ < m)
    net_.send({self_, m, ++x.session, link_signal::hello});
  else
    net_.send({self_, m, 0, link_signal::knock});
}

void link_table::go_up(core::member_index m, uint32_t session) {
  auto& x = links_[m];
  if (!std::exchange(x.up, true))
    connected_.push_back(m);
  x.session = session;
  x.retries = 0;
  x.heartbeat.start(net_.now_ms());
  if (m < self_)
    send(m, link_signal::welcome);
  send(m, link_signal::ping);
  wake(m);
}

void link_table::go_down(core::member_index m) {
  links_[m].up = false;
  links_[m].next_attempt_ms = 0;
  *std::find(connected_.begin(), connected_.end(), m) = connected_.back();
  connected_.pop_back();
  wake(m);
}

link_table::event link_table::receive(const frame& in) {
  // Only a later epoch lists this sender.
  if (in.from >= links_.size())
    return event::none;
  auto& x = links_[in.from];
  auto is = [signal = std::get_if<link_signal>(&in.content)](link_signal y) {
    return signal != nullptr && *signal == y;
  };
  if (is(link_signal::hello)
      || (is(link_signal::welcome) && in.session == x.session)) {
    go_up(in.from, in.session);
    return event::connected;
  }
  if (is(link_signal::refused))
    return x.up ? event::none : event::refused;
  if (!x.up || in.session != x.session) {
    if (!is(link_signal::reset) && !is(link_signal::knock))
      net_.send({self_, in.from, in.session, link_signal::reset});
    return event::none;
  }
  x.heartbeat.heard(net_.now_ms());
  if (is(link_signal::reset))
    go_down(in.from);
  else if (is(link_signal::ping))
    send(in.from, link_signal::pong);
  return std::holds_alternative<link_signal>(in.content) ? event::none
                                                         : event::data;
}

void link_table::send(core::member_index to, payload content) {
  if (links_[to].up)
    net_.send({self_, to, links_[to].session, std::move(content)});
}

void link_table::reset_all() {
  for (auto m : connected_)
    send(m, link_signal::reset);
}

} // namespace covey::bench
