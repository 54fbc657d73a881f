#include "covey/core/cluster/scaling/scaler.hpp"

#include <algorithm>
#include <numeric>

namespace covey::core {

namespace {

/// Members that see a vacancy at once do not all speak up at once.
constexpr uint64_t ranks = 8;
/// After a change that was refused.
constexpr uint64_t refusal_s = 30;
/// After a failed attempt to become the leader, as before the first links.
constexpr uint64_t candidacy_s = 3;
/// After an order that was given up: at least, doubled each time, and at most.
constexpr uint64_t first_pause_s = 60;
constexpr uint64_t last_pause_s = 14'400;
/// As long as no node has joined: what one gets in a second, and the machine's
/// start.
constexpr uint64_t usual_bytes_per_s = 10'000'000;
constexpr uint64_t start_s = 300;
constexpr uint64_t day_s = 86'400;

/// The expected load once the waiting members have taken their share.
std::vector<node_load>
load_after_joins(const scaling_look& x,
                 const std::vector<member_index>& waiting) {
  auto result = x.load;
  if (result.empty() || waiting.empty())
    return result;
  double weight = 0;
  double work = 0;
  for (const auto& n : x.load) {
    weight += x.now.members[n.who].weight;
    work += n.busy * x.now.members[n.who].weight;
  }
  auto new_weight = weight;
  for (auto m : waiting) {
    new_weight += x.now.members[m].weight;
    result.push_back(x.load.front());
    result.back().who = m;
    result.back().busy = work / weight;
    result.back().disk_used = 0;
    result.back().leaders = {};
  }
  for (auto& n : result)
    n.busy *= weight / new_weight;
  return result;
}

} // namespace

scaling_step scaler::look(const scaling_look& x) {
  note_disks(x);
  const auto& duty = x.now.scales;
  was_named_ = was_named_ || duty.who;
  if (duty.who != x.now.members[x.self].id) {
    acts_ = false;
    return apply(x);
  }
  vacant_s_ = 0;
  auto is_idle = duty.order.what == scaling::stay;
  // Whoever acted before has given up an order.
  if (!std::exchange(acts_, true) && is_idle && duty.failed) {
    failures_ = 1;
    not_before_s_ = x.now_s + pause_s();
  }
  if (!is_idle)
    return carry_out(x);
  if (!duty.paused)
    return decide(x);
  // Whoever has it go on has seen to what was wrong.
  failures_ = 0;
  not_before_s_ = 0;
  more_ = 0;
  why_ = "paused by an operator: run 'covey autoscale resume' to continue";
  return {};
}

void scaler::note_disks(const scaling_look& x) {
  // Slots that move are on two disks for a while.
  if (!x.now.changes.empty())
    disks_.forget();
  uint64_t used = 0;
  for (const auto& n : x.load) {
    if (!n.up || !n.tells || n.disk_used + n.disk_free == 0)
      return;
    used += n.disk_used;
  }
  disks_.note(x.now_s, used);
}

scaling_step scaler::apply(const scaling_look& x) {
  const auto& duty = x.now.scales;
  auto there = std::find_if(x.load.begin(), x.load.end(), [&](auto& n) {
    return !n.down && n.may_scale && x.now.members[n.who].id == duty.who;
  });
  if (there != x.load.end()) {
    why_ = x.now.members[there->who].name + " runs the autoscaler";
    vacant_s_ = 0;
    return {};
  }
  if (!duty.who && was_named_) {
    why_ = "stopped by an operator: restart a member that has "
           "autoscale.program to enable autoscaling again";
    return {};
  }
  why_ = "the autoscaler has no leader yet";
  if (vacant_s_ == 0)
    vacant_s_ = std::max<uint64_t>(x.now_s, 1);
  auto wait_s = (duty.who ? policy_.takeover_s : 0) + x.self % ranks;
  const auto& me = x.now.members[x.self];
  if (x.now_s < vacant_s_ + wait_s || x.now_s < not_before_s_
      || me.state != member_state::up)
    return {};
  scaling_step result;
  result.change = name_scaler{me.id, duty.who};
  return result;
}

scaling_outlook scaler::outlook(const scaling_look& x) const {
  scaling_outlook result;
  auto n = std::max<size_t>(x.load.size(), 1);
  auto used = std::accumulate(x.load.begin(), x.load.end(), uint64_t{0},
                              [](uint64_t sum, const node_load& y) {
                                return sum + y.disk_used;
                              });
  result.join_s
    = join_s_ != 0 ? join_s_ : start_s + used / (n + 1) / usual_bytes_per_s;
  result.disk_growth = disks_.per_s() / static_cast<double>(n);
  result.hours = hours(x, result.join_s);
  result.failures = failures_;
  result.space = x.space;
  result.missing_copy = x.missing_copy;
  return result;
}

scaling_hours scaler::hours(const scaling_look& x, uint64_t join_s) const {
  auto result = hours_at(policy_.calendar, x.date_s);
  if (policy_.calendar.empty())
    return result;
  auto one_s = join_s + policy_.patience.add_s + policy_.patience.rest_s;
  // Nodes that are wanted soon are added now, and kept until then.
  for (uint64_t ahead_s = 0; ahead_s < day_s; ahead_s += 600) {
    auto least = hours_at(policy_.calendar, x.date_s + ahead_s).least_nodes;
    auto missing = least - std::min<size_t>(least, x.load.size() - 1);
    if (ahead_s <= 600 + missing * one_s)
      result.least_nodes = std::max(result.least_nodes, least);
  }
  return result;
}

const member* scaler::lost_while_joining(const scaling_look& x) {
  for (auto m : x.down)
    if (x.now.members[m].state == member_state::joining)
      return &x.now.members[m];
  return nullptr;
}

std::string scaler::what_to_do(const member& lost) {
  return lost.name + " went down while joining: start it, or run 'covey cancel "
         + lost.name + "'";
}

scaling_step scaler::decide(const scaling_look& x) {
  if (const auto* lost = lost_while_joining(x)) {
    why_ = what_to_do(*lost);
    return {};
  }
  auto waiting = waiting_members(x.now);
  auto advice
    = advise(x.now, load_after_joins(x, waiting), policy_.goals, outlook(x));
  if (more_ > 0 && advice.what != scaling::add) {
    more_ = 0;
    patience_.changed(scaling::add, x.now_s);
  }
  if (!waiting.empty() && more_ == 0) {
    why_ = "new members are waiting to join";
    return {};
  }
  auto goes_on = more_ > 0;
  if (!goes_on)
    advice = patience_.look(advice, x.now_s);
  why_ = advice.why;
  if (failures_ > 0 && x.now_s < not_before_s_)
    why_
      += "; the last scaling operation was aborted, so the next is delayed by "
         + std::to_string(not_before_s_ - x.now_s) + " s";
  if (advice.what == scaling::stay || x.now_s < not_before_s_)
    return {};
  // A node cannot free its own machine.
  if (advice.what == scaling::retire && advice.who == x.self) {
    const auto& standby = *standby_scaler(x.now, x.load);
    pending_.text
      = standby.name
        + " is taking over the autoscaler so that this node can be retired";
    patience_.changed(scaling::retire, x.now_s);
    return {name_scaler{standby.id, x.now.scales.who}, std::nullopt};
  }
  order_scaling order;
  order.by = x.now.scales.who;
  order.what.what = advice.what;
  // Whoever takes over sees by it whether somebody has come since.
  order.what.ticket = x.random << 32 | print_of_members(x.now);
  if (advice.what == scaling::add) {
    order.what.data_centre = advice.data_centre;
    order.what.rack = advice.rack;
    order.what.weight = advice.weight;
    more_ = (goes_on ? std::min(more_, advice.nodes) : advice.nodes) - 1;
    order.what.members = static_cast<uint32_t>(nodes_that_stay(x.now)
                                               + waiting.size() + 1 + more_);
    pending_.text = "a node will be added: " + advice.why;
  } else {
    order.what.member = x.now.members[advice.who].id;
    pending_.text
      = x.now.members[advice.who].name + " is to be retired: " + advice.why;
  }
  scaling_step result;
  result.change = order;
  return result;
}

uint64_t scaler::pause_s() const {
  return std::min(std::max(policy_.patience.rest_s, first_pause_s) << failures_,
                  last_pause_s);
}

void scaler::decided(const std::string& error, uint64_t now_s) {
  auto news = std::exchange(pending_, {});
  if (error.empty()) {
    if (!news.text.empty())
      news_.push_back(std::move(news));
    return;
  }
  why_ = error;
  more_ = 0;
  not_before_s_
    = std::max(not_before_s_, now_s + (acts_ ? refusal_s : candidacy_s));
}

} // namespace covey::core
