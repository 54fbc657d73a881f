#include "covey/core/cache/port_watch.hpp"

#include "covey/core/cache/epoch_lease.hpp"

#include <utility>

namespace covey::core {

namespace {

// DO NOT CHANGE: a packed report travels between nodes.
constexpr uint64_t report_closed_bit = 1 << 11;
constexpr int report_run_shift = 12;

/// After a longer time between two calls, this node was the silent one.
constexpr uint64_t max_port_watch_step_us = 500'000;
/// With a list of three nodes, so many items all take the same port in one of
/// 6,561 cases.
constexpr uint64_t min_items_of_only_address = 8;
/// With a list of three nodes, so many calls all avoid one port in one of
/// 430,000 cases.
constexpr uint64_t min_calls_of_idleness = 32;

} // namespace

uint64_t port_report::pack() const {
  return uint64_t{run} << report_run_shift | (is_closed ? report_closed_bit : 0)
         | source;
}

port_report port_report::unpack(uint64_t packed) {
  port_report result{static_cast<item_source>(packed % report_closed_bit),
                     static_cast<uint32_t>(packed >> report_run_shift),
                     (packed & report_closed_bit) != 0};
  return result.source <= max_members && result.run != 0 ? result
                                                         : port_report{};
}

void port_watch::set(member_index m, bool port_status::*field, bool value) {
  if (std::exchange(ports_[m].status.*field, value) != value)
    changed_.push_back(source_of(m));
}

void port_watch::admit(member_index m, const std::string& name,
                       bool is_first_epoch) {
  auto& x = ports_[m];
  port next;
  next.name = name;
  // The counters only grow.
  next.status = {x.status.occupant + (x.name.empty() ? 0U : 1U),
                 0,
                 x.status.drops,
                 x.status.restarts,
                 x.status.returns,
                 x.status.idlings};
  for (member_index other = 0; other < ports_.size(); ++other)
    if (ports_[other].name == name && !is_first_epoch)
      next.status.predecessor = source_of(other);
  next.had_clients = is_first_epoch || next.status.predecessor != 0;
  x = std::move(next);
  changed_.push_back(source_of(m));
}

void port_watch::see(member_index m) {
  auto& x = ports_[m];
  if (std::exchange(x.was_seen, true))
    return;
  x.status.returns += x.had_clients ? 1 : 0;
  set(m, &port_status::is_avoided, false);
}

void port_watch::suspect(member_index m, uint64_t now_us) {
  ports_[m].avoided_until_us = now_us + avoidance_us;
  set(m, &port_status::is_avoided, true);
}

bool port_watch::is_only_address(member_index m,
                                 const share_counter& share_of) const {
  // Clients with a list crowd on the ports that have not failed lately.
  for (member_index other = 0; other < ports_.size(); ++other)
    if (const auto& x = ports_[other];
        other != m && !x.is_removed && x.was_seen && x.status.is_avoided)
      return false;
  auto share = share_of(source_of(m));
  return share.own >= min_items_of_only_address + 2 * share.others;
}

void port_watch::lose(member_index m, uint64_t now_us,
                      const share_counter& share_of) {
  suspect(m, now_us);
  if (!std::exchange(ports_[m].is_down, true))
    set(m, &port_status::is_hidden, !is_only_address(m, share_of));
}

void port_watch::check_idleness(member_index m, uint64_t now_us,
                                const port_share& share) {
  auto& x = ports_[m];
  auto last = std::exchange(x.share, share);
  // The counts start again when a cache is resized.
  if (share.own_calls != last.own_calls || share.other_calls < last.other_calls
      || x.status.is_avoided) {
    x.bypassing_calls = 0;
    x.is_idle = false;
    return;
  }
  if (x.bypassing_calls < min_calls_of_idleness)
    x.bypassed_us = now_us;
  x.bypassing_calls += share.other_calls - last.other_calls;
  if (now_us >= x.bypassed_us + idle_us && !std::exchange(x.is_idle, true)) {
    ++x.status.idlings;
    changed_.push_back(source_of(m));
  }
}

void port_watch::advance(const epoch& current, uint64_t now_us,
                         const std::function<bool(member_index)>& is_linked,
                         const share_counter& share_of) {
  auto was_paused
    = now_us > std::exchange(advanced_us_, now_us) + max_port_watch_step_us;
  auto is_first_epoch = ports_.empty();
  ports_.resize(current.members.size());
  for (member_index m = 0; m < ports_.size(); ++m) {
    auto& x = ports_[m];
    if (x.name != current.members[m].name)
      admit(m, current.members[m].name, is_first_epoch);
    x.is_removed = current.members[m].state == member_state::removed;
    if (is_linked(m))
      see(m);
    if (!x.was_seen)
      continue;
    if (was_paused)
      x.heard_us = now_us;
    if (!is_linked(m) || x.is_down)
      lose(m, now_us, share_of);
    else if (x.run != 0 && now_us > x.heard_us + lease_duration_us(current) / 2)
      suspect(m, now_us);
    set(m, &port_status::is_avoided, now_us < x.avoided_until_us);
    set(m, &port_status::is_returning, now_us < x.returning_until_us);
  }
  auto m = static_cast<member_index>(turn_++ % ports_.size());
  check_idleness(m, now_us, share_of(source_of(m)));
}

bool port_watch::hear(const port_report& report, uint64_t now_us,
                      const share_counter& share_of) {
  if (report.source == 0 || report.source > ports_.size())
    return false;
  auto m = static_cast<member_index>(report.source - 1);
  auto& x = ports_[m];
  see(m);
  x.heard_us = now_us;
  if (auto old = std::exchange(x.run, report.run); old != 0 && old != x.run) {
    lose(m, now_us, share_of);
    x.status.drops += x.status.is_hidden ? 1 : 0;
    ++x.status.restarts;
    ++x.status.returns;
    x.status.is_returning = true;
    x.returning_until_us = now_us + skipping_us;
    changed_.push_back(report.source);
  }
  if (report.is_closed) {
    lose(m, now_us, share_of);
  } else {
    x.is_down = false;
    set(m, &port_status::is_hidden, false);
  }
  return true;
}

std::vector<item_source> port_watch::take_changed() {
  return std::exchange(changed_, {});
}

} // namespace covey::core
