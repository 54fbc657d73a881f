#include "covey/core/cluster/changes/scaling_change.hpp"

namespace covey::core {

namespace {

constexpr const char* somebody_else = "another member runs the autoscaler";

/// Why nobody can be done without who scales the cluster; empty: nothing is
/// being done. Only the epoch remembers which machine is to be freed.
std::string unfinished(const epoch& x) {
  const auto& order = x.scales.order;
  const std::string who = " (by a member with autoscale.program); run 'covey "
                          "autoscale status' to see the progress";
  if (order.what == scaling::add)
    return x.scales.failed
             ? "the machine of a node that did not join must be released first"
                 + who
             : "a node is being added: wait for it to join, or run 'covey "
               "autoscale pause' and wait for its machine to be released";
  auto m = x.find_member(order.member);
  if (order.what != scaling::retire || !m
      || x.members[*m].state == member_state::up)
    return {};
  const auto& name = x.members[*m].name;
  return x.members[*m].state == member_state::removed
           ? "the machine of " + name + " must be released first" + who
           : name
               + " is being retired: wait for its machine to be released, or "
                 "keep the node with 'covey cancel "
               + name + "'";
}

} // namespace

std::string change(epoch& next, const name_scaler& x) {
  auto who = next.find_member(x.who);
  if (next.scales.who != x.before)
    return somebody_else;
  if (!x.who) {
    if (!x.before)
      return "no autoscaler is active";
    auto error = unfinished(next);
    if (error.empty())
      next.scales = {};
    return error;
  }
  if (!who || next.members[*who].state != member_state::up)
    return "a joining, leaving or removed member cannot run the autoscaler";
  next.scales.who = x.who;
  return {};
}

std::string change(epoch& next, const pause_scaling& x) {
  auto& now = next.scales;
  if (!now.who)
    return "no autoscaler is active: set autoscale.program on at least one "
           "member";
  if (now.paused == x.paused)
    return x.paused ? "autoscaling is already paused"
                    : "autoscaling is already running";
  now.paused = x.paused;
  // Who leaves goes on, and its machine is freed. So is one that was asked for,
  // unless its node joins.
  if (x.paused && now.order.what == scaling::add)
    now.failed = true;
  return {};
}

std::string change(epoch& next, const order_scaling& x) {
  auto& now = next.scales;
  if (now.who != x.by)
    return somebody_else;
  if (now.paused)
    return "autoscaling was paused by an operator";
  // The next node of a step replaces the order for one that is waiting to join.
  auto follows = x.what.what == scaling::add && awaits_ordered_nodes(next)
                 && x.what.ticket != now.order.ticket
                 && !waiting_members(next).empty();
  if ((now.order.what != scaling::stay && !follows) || !next.changes.empty())
    return "another change is in progress";
  now.order = x.what;
  now.order.since = next.id;
  now.failed = false;
  return {};
}

std::string change(epoch& next, const end_scaling& x) {
  auto& now = next.scales;
  if (now.who != x.by)
    return somebody_else;
  if (now.order.what == scaling::stay || now.order.since != x.since)
    return "the scaling operation has already finished";
  // Once it is given up the machine that was asked for is to be freed.
  auto frees = x.failed && now.order.what == scaling::add && !now.failed;
  now.failed = x.failed;
  if (!frees)
    now.order = {};
  return {};
}

bool fulfils_order(const epoch& x, const member& who) {
  const auto& order = x.scales.order;
  return has_feature(x.version, feature::autoscaled_members)
         && order.what == scaling::add && order.data_centre == who.data_centre
         && order.rack == who.rack;
}

bool awaits_ordered_nodes(const epoch& x) {
  uint32_t members = 0;
  for (const auto& m : x.members)
    if (m.state == member_state::up || m.state == member_state::joining)
      ++members;
  return x.scales.order.what == scaling::add && !x.scales.failed
         && members < x.scales.order.members;
}

} // namespace covey::core
