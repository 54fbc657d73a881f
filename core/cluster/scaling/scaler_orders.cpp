// How an order is carried out, from the epoch that has it to the one that ends
// it.

#include "covey/core/cluster/changes/scaling_change.hpp"
#include "covey/core/cluster/ring/member_address.hpp"
#include "covey/core/cluster/scaling/scaler.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// Between calls of a program that fails.
constexpr uint64_t longest_pause_s = 600;

} // namespace

scaling_step scaler::carry_out(const scaling_look& x) {
  const auto& duty = x.now.scales;
  auto is_new = order_ != duty.order.since;
  if (is_new) {
    order_ = duty.order.since;
    begun_s_ = x.now_s;
    note_members(x.now);
  }
  if (is_new || at_.frees != duty.failed) {
    at_ = {};
    at_.frees = duty.failed;
    not_before_s_ = 0;
  }
  if (duty.order.what == scaling::retire)
    return retire(x);
  if (auto waits = wait_for_slots(x))
    return *waits;
  return at_.frees ? free_asked(x) : add(x);
}

void scaler::note_members(const epoch& x) {
  auto nobody_came
    = static_cast<uint32_t>(x.scales.order.ticket) == print_of_members(x);
  known_.clear();
  for (const auto& m : x.members)
    if (nobody_came || m.state != member_state::joining)
      known_.insert(m.id);
  came_unseen_ = !nobody_came && known_.size() == x.members.size();
}

const member* scaler::newcomer(const epoch& x) const {
  const member* result = nullptr;
  for (const auto& m : x.members)
    if (known_.count(m.id) == 0
        && (result == nullptr || m.state == member_state::up))
      result = &m;
  return result;
}

std::optional<scaling_step> scaler::wait_for_slots(const scaling_look& x) {
  const auto* lost = lost_while_joining(x);
  if (lost == nullptr)
    at_.down_s = 0;
  const auto* who = newcomer(x.now);
  auto is_waiting = who != nullptr && who->state == member_state::joining;
  if (x.now.changes.empty() && lost == nullptr) {
    if (!is_waiting)
      return std::nullopt;
    // The nodes of one step are requested in turn, and then join as one batch.
    if (awaits_ordered_nodes(x.now)) {
      auto next = decide(x);
      return next.change
               ? next
               : end(x, false, {"no more nodes will be added for now"});
    }
  }
  scaling_step result;
  why_ = lost == nullptr ? "rebalancing is in progress" : what_to_do(*lost);
  if (lost == nullptr)
    return result;
  if (at_.down_s == 0)
    at_.down_s = std::max<uint64_t>(x.now_s, 1);
  if (x.now_s < at_.down_s + policy_.limit_s || x.now_s < not_before_s_)
    return result;
  pending_
    = {lost->name
         + " is being removed: it failed while joining and has been down for "
         + std::to_string(x.now_s - at_.down_s) + " s"
         + (lost != who ? "; release its machine manually" : ""),
       true};
  result.change = cancel_change{lost->id};
  return result;
}

scaling_step scaler::add(const scaling_look& x) {
  const auto* who = newcomer(x.now);
  if (who != nullptr && who->state != member_state::up)
    return end_adding(x, who->name + " was lost, or its join was cancelled");
  // Who has come may be another one than was asked for: it helps as well.
  if (who != nullptr || came_unseen_
      || nodes_that_stay(x.now) >= x.now.scales.order.members)
    return end_adding(x, {});
  if (at_.called_s == 0)
    return call(x, call_to_add(x.now));
  why_ = "waiting for the node to join";
  return x.now_s < at_.called_s + policy_.limit_s
           ? scaling_step{}
           : end_adding(x, "the scaling program succeeded, but no node joined");
}

scaling_step scaler::free_asked(const scaling_look& x) {
  const auto* who = newcomer(x.now);
  // A member's machine is never freed, even if it is not sure whose it is.
  if (came_unseen_ || (who != nullptr && who->state == member_state::up))
    return end(x, false, {"a node joined late and will be kept"});
  if (at_.called_s != 0)
    return end(x, true, {"the requested machine is free again"});
  if (at_.gone_s == 0)
    at_.gone_s = std::max<uint64_t>(x.now_s, 1);
  why_ = "the requested machine will be released";
  if (x.now_s < at_.gone_s + policy_.farewell_s)
    return {};
  return call(x, call_to_free(x.now, who));
}

scaling_step scaler::retire(const scaling_look& x) {
  auto at = x.now.find_member(x.now.scales.order.member);
  if (!at)
    return end_retiring(x, "another member has replaced it");
  const auto& m = x.now.members[*at];
  auto is_down = std::find(x.down.begin(), x.down.end(), *at) != x.down.end();
  if (m.state == member_state::leaving) {
    why_ = is_down ? m.name
                       + " is down and still has slots to transfer: start it, "
                         "or run 'covey remove "
                       + m.name + "'"
                   : m.name + " is transferring its slots";
    return {};
  }
  if (m.state == member_state::up)
    return end_retiring(
      x, m.name + " remains a member because its decommission was cancelled");
  if (at_.called_s != 0)
    return end_retiring(x, {});
  if (at_.gone_s == 0)
    at_.gone_s = std::max<uint64_t>(x.now_s, 1);
  why_ = m.name + " is shutting down";
  if (x.now_s < at_.gone_s + policy_.farewell_s)
    return {};
  return call(x, call_to_free(x.now, m));
}

scaling_step scaler::call(const scaling_look& x, scaling_call what) {
  // Nobody else remembers a machine that is to be freed: that is tried for as
  // long as a node may take to join.
  auto adds = what.at("COVEY_SCALING") == "add";
  auto often = adds
                 ? at_.attempts >= policy_.attempts
                 : at_.attempts > 0 && x.now_s >= at_.gone_s + policy_.limit_s;
  if (often && x.now.scales.order.what == scaling::retire)
    return end_retiring(x, at_.failure);
  if (often && adds)
    return end_adding(x, at_.failure);
  if (often)
    return end(x, true,
               {"the machine requested as " + what.at("COVEY_SCALING_ID")
                  + " is left allocated; release it manually: " + at_.failure,
                true});
  why_ = at_.failure.empty() ? "the scaling program is running"
                             : "retrying: " + at_.failure;
  if (x.now_s < not_before_s_)
    return {};
  ++at_.attempts;
  scaling_step result;
  result.call = std::move(what);
  return result;
}

scaling_step scaler::end_adding(const scaling_look& x,
                                const std::string& failure) {
  if (!failure.empty())
    return end(x, true, {"adding a node was aborted: " + failure, true});
  auto took_s = x.now_s - begun_s_;
  join_s_ = took_s;
  return end(
    x, false,
    {"adding a node completed after " + std::to_string(took_s) + " s"});
}

scaling_step scaler::end_retiring(const scaling_look& x,
                                  const std::string& failure) {
  auto at = x.now.find_member(x.now.scales.order.member);
  const auto* m = at ? &x.now.members[*at] : nullptr;
  auto what = "retiring " + (m == nullptr ? "a member" : m->name);
  if (failure.empty())
    return end(
      x, false,
      {what + " completed after " + std::to_string(x.now_s - begun_s_) + " s"});
  what += " was aborted: " + failure;
  if (m == nullptr)
    what += "; its machine is left allocated; release it manually";
  else if (m->state == member_state::removed)
    what += "; its machine, " + address_of(*m)
            + ", is left allocated; release it manually";
  return end(x, true, {what, true});
}

scaling_step scaler::end(const scaling_look& x, bool failed,
                         scaling_event news) {
  const auto& duty = x.now.scales;
  scaling_step result;
  result.change = end_scaling{duty.who, duty.order.since, failed};
  // It is asked for at each look until it is decided.
  if (std::exchange(at_.ended, true))
    return result;
  news_.push_back(std::move(news));
  // The machine that was asked for is freed first.
  if (failed && duty.order.what == scaling::add && !at_.frees)
    return result;
  not_before_s_ = x.now_s;
  if (failed) {
    failures_ = std::min(failures_ + 1, most_failures);
    not_before_s_ += pause_s();
    more_ = 0;
  } else {
    failures_ = 0;
  }
  if (more_ == 0)
    patience_.changed(duty.order.what, x.now_s);
  return result;
}

void scaler::called(const std::string& failure, uint64_t now_s) {
  at_.failure = failure;
  if (failure.empty()) {
    at_.called_s = std::max<uint64_t>(now_s, 1);
    return;
  }
  auto doublings = std::clamp(at_.attempts, 1u, 10u) - 1;
  not_before_s_
    = now_s + std::min(policy_.retry_s << doublings, longest_pause_s);
  news_.push_back(
    {"the program " + failure + ", attempt " + std::to_string(at_.attempts),
     true});
}

} // namespace covey::core
