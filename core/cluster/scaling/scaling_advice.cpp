#include "covey/core/cluster/scaling/scaling_advice.hpp"

#include "covey/core/cluster/changes/partition_planner.hpp"
#include "covey/core/cluster/scaling/room_forecast.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <tuple>

namespace covey::core {

namespace {

/// A node that is so much busier than most has hot keys, not too much to do.
constexpr double hot = 2;
/// Of the goal: what the others may have to do once a node is gone.
constexpr double to_spare = 0.75;
/// Of the goal: with less to do, latencies come from something else.
constexpr double least_busy = 0.5;
/// Of a node's utilisation: with this much in leaders, moving them relieves it.
constexpr double least_in_leaders = 0.25;
/// For a machine to be had, on top of what joining takes.
constexpr uint64_t hour_s = 3'600;
/// Orders for a rack that has lost its nodes.
constexpr uint32_t tries_in_rack = 2;

template <class Value>
auto median(const std::vector<node_load>& load, const Value& value) {
  std::vector<decltype(value(load.front()))> all;
  all.reserve(load.size());
  for (const auto& x : load)
    all.push_back(value(x));
  // Of two in the middle the smaller one: a half that lies moves nothing.
  auto middle = all.begin() + static_cast<ptrdiff_t>((all.size() - 1) / 2);
  std::nth_element(all.begin(), middle, all.end());
  return *middle;
}

double busy_of(const node_load& x) {
  return x.busy;
}

/// "covey-r1-" for "covey-r1-4"; empty unless it is named like a pod of a
/// StatefulSet.
std::string_view series_of(std::string_view name) {
  auto dash = name.find_last_not_of("0123456789");
  return dash != std::string_view::npos && name[dash] == '-'
             && dash + 1 < name.size()
           ? name.substr(0, dash + 1)
           : std::string_view{};
}

class adviser {
public:
  adviser(const epoch& x, const std::vector<node_load>& load,
          const scaling_goals& goals, const scaling_outlook& outlook)
    : epoch_(x), load_(load), goals_(goals), outlook_(outlook),
      busy_(median(load, busy_of)),
      least_(std::max(goals.least_nodes, outlook.hours.least_nodes)),
      most_(outlook.hours.most_nodes == 0
              ? goals.most_nodes
              : std::min(goals.most_nodes, outlook.hours.most_nodes)) {
    // What was promised as a minimum comes first.
    most_ = std::max(most_, least_);
  }

  scaling_advice run() const {
    if (auto why = why_not_now(); !why.empty())
      return stay(why);
    if (load_.size() < least_)
      return add("the cluster has " + std::to_string(load_.size())
                 + " nodes, but at least " + std::to_string(least_)
                 + " are required");
    auto for_room = by_room();
    if (for_room && for_room->what == scaling::add)
      return *for_room;
    auto result = by_load();
    if (for_room && result.what != scaling::add)
      return *for_room;
    if (outlook_.hours.quiet && result.what != scaling::stay)
      return stay("scaling is deferred during a scheduled quiet period: "
                  + result.why);
    return result;
  }

private:
  static scaling_advice stay(const std::string& why) {
    scaling_advice result;
    result.why = why;
    return result;
  }

  const member& member_of(const node_load& x) const {
    return epoch_.members[x.who];
  }

  std::string why_not_now() const {
    for (const auto& x : load_)
      if (!x.up)
        return member_of(x).name + " is not up: start it, or remove it";
    for (const auto& x : load_)
      if (!x.tells)
        return member_of(x).name + " has not reported its load yet";
    return epoch_.changes.empty()
             ? std::string{}
             : "rebalancing for an earlier change is still in progress";
  }

  /// A small disk can reach its reserve below the target.
  bool is_at_reserve(const node_load& x) const {
    auto disk = outlook_.space.disk_of(x.who);
    return disk.capacity != 0 && disk.room == 0;
  }

  /// Nothing while all disks have room.
  std::optional<scaling_advice> by_room() const {
    const auto& full = *std::max_element(
      load_.begin(), load_.end(), [this](const auto& x, const auto& y) {
        return std::pair{is_at_reserve(x), disk_share(x)}
               < std::pair{is_at_reserve(y), disk_share(y)};
      });
    auto why = why_no_room(full);
    if (why.empty())
      return std::nullopt;
    auto share = disk_share(full);
    auto advice
      = advise_on_room(epoch_, outlook_.space, load_, full,
                       share > goals_.disk ? goals_.disk : to_spare * share);
    return advice.where ? add(why, *advice.where)
                        : stay(why + "; " + advice.obstacle);
  }

  /// The disk is too full, or will be before a node could help.
  std::string why_no_room(const node_load& full) const {
    auto disk = "the disk of " + member_of(full).name;
    if (is_at_reserve(full))
      return disk + " is full";
    if (disk_share(full) > goals_.disk)
      return disk + " is " + percent(disk_share(full)) + " full; the target is "
             + percent(goals_.disk);
    auto room = (goals_.disk - disk_share(full))
                * static_cast<double>(full.disk_used + full.disk_free);
    auto lead_s = static_cast<double>(2 * outlook_.join_s + hour_s);
    if (outlook_.disk_growth * lead_s <= room)
      return {};
    return disk + " will be " + percent(goals_.disk) + " full in "
           + std::to_string(std::lround(room / outlook_.disk_growth / 60))
           + " minutes";
  }

  /// Nothing unless leaders keep some member above the target.
  std::optional<scaling_advice> by_planned_load() const {
    std::optional<scaling_advice> result;
    for (const auto& x : load_) {
      const auto& leaders = x.leaders;
      auto cost = static_cast<double>(leaders.cost_us);
      if (x.busy <= goals_.busy || leaders.cost_us == 0
          || (leaders.obstacle.empty()
              && cost < least_in_leaders * x.busy * worker_capacity_us))
        continue;
      auto figure = member_of(x).name + " is at " + percent(x.busy) + " CPU";
      if (x.busy * leaders.planned_us / cost <= goals_.busy)
        result = result.value_or(
          stay(figure + ", and some of its partitions are being moved"));
      else if (!leaders.obstacle.empty())
        result = stay(figure
                      + ", but more nodes would not help: " + leaders.obstacle);
      else
        return add(figure
                     + ", and the other nodes have no room for its "
                       "partitions; the target is "
                     + percent(goals_.busy),
                   {member_of(x).data_centre, {}});
    }
    return result;
  }

  scaling_advice by_load() const {
    // More nodes relieve the load that has nothing to do with leaders. A
    // follower is assumed to cost up to half as much as its leader.
    uint32_t follower_us = 0;
    for (const auto& x : load_)
      follower_us = std::max(follower_us, x.leaders.cost_us / 2);
    auto other_load = median(load_, [follower_us](const node_load& x) {
      return x.busy
             - static_cast<double>(std::max(x.leaders.cost_us, follower_us))
                 / worker_capacity_us;
    });
    if (auto advice
        = other_load <= goals_.busy ? by_planned_load() : std::nullopt)
      return *advice;
    if (busy_ > goals_.busy)
      return add("CPU usage on most nodes is " + percent(busy_)
                 + " or more; the target is " + percent(goals_.busy));
    if (const auto* x = hot_one())
      return stay(
        member_of(*x).name + " is at " + percent(x->busy)
        + " CPU while most nodes are at " + percent(busy_)
        + ": it has hot keys or a slower machine; more nodes would not help");
    auto p99_us = median(load_, [](const node_load& x) {
      return x.p99_us;
    });
    if (goals_.p99_us != 0 && p99_us > goals_.p99_us)
      return busy_ > least_busy * goals_.busy
               ? add("p99 latency on most nodes is above the target")
               : stay("p99 latency on most nodes is above the target, but CPU "
                      "usage is only "
                      + percent(busy_)
                      + ": check the disks and the network; more nodes would "
                        "not help");
    return retire();
  }

  /// Null if there is none.
  const node_load* hot_one() const {
    for (const auto& x : load_)
      if (x.busy > goals_.busy && x.busy > hot * busy_)
        return &x;
    return nullptr;
  }

  /// How many racks of a data centre replicas could lie on.
  uint32_t racks_wanted(const std::string& data_centre, size_t centres) const {
    uint32_t result = 0;
    for (const auto& ks : epoch_.keyspaces) {
      if (ks.removed)
        continue;
      const auto& per = ks.replication.per_data_centre;
      auto here = per.find(data_centre);
      auto all = static_cast<uint32_t>(centres);
      auto wanted = here != per.end() ? here->second
                                      : (ks.replication.total + all - 1) / all;
      result = std::max(result, wanted);
    }
    return result;
  }

  /// The last one that has lost all its nodes; null: none is known. Removed
  /// members are listed until others have their places.
  const std::string* lost_rack(const std::string& data_centre) const {
    const std::string* result = nullptr;
    for (const auto& gone : epoch_.members) {
      auto is_in_use = [&](const node_load& x) {
        const auto& m = member_of(x);
        return m.data_centre == data_centre && m.rack == gone.rack;
      };
      if (gone.state == member_state::removed && gone.data_centre == data_centre
          && std::none_of(load_.begin(), load_.end(), is_in_use))
        result = &gone.rack;
    }
    return result;
  }

  /// Unless `where` names them: to the data centre that has most to do, and
  /// there to the smallest rack. A rack that replicas lack comes first in any
  /// case.
  scaling_advice add(const std::string& why,
                     const node_place& where = {}) const {
    if (load_.size() >= most_)
      return stay(why + "; however, the cluster already has "
                  + std::to_string(load_.size())
                  + " nodes and cannot exceed its maximum size");
    std::map<std::string, std::pair<double, int>> centres;
    std::map<std::pair<std::string, std::string>, int> racks;
    for (const auto& x : load_) {
      const auto& m = member_of(x);
      centres[m.data_centre].first += x.busy;
      ++centres[m.data_centre].second;
      ++racks[{m.data_centre, m.rack}];
    }
    scaling_advice result;
    result.what = scaling::add;
    result.why = why;
    double most = -1;
    for (const auto& [name, sum] : centres)
      if (auto busy = sum.first / sum.second; busy > most) {
        most = busy;
        result.data_centre = name;
      }
    if (!where.data_centre.empty())
      result.data_centre = where.data_centre;
    auto fewest = INT32_MAX;
    uint32_t in_use = 0;
    for (const auto& [rack, nodes] : racks) {
      if (rack.first != result.data_centre)
        continue;
      ++in_use;
      if (nodes < fewest) {
        fewest = nodes;
        result.rack = where.rack.empty() ? rack.second : where.rack;
      }
    }
    set_size(result);
    auto wanted = racks_wanted(result.data_centre, centres.size());
    // Where no machine can be had, one elsewhere is better than none.
    const auto* lost = in_use < wanted && outlook_.failures < tries_in_rack
                         ? lost_rack(result.data_centre)
                         : nullptr;
    if (lost != nullptr) {
      result.rack = *lost;
      result.nodes = 1;
      result.why += "; rack " + *lost + " has no node left, and "
                    + std::to_string(wanted) + " replicas share "
                    + std::to_string(in_use) + " racks";
    }
    return result;
  }

  /// As many nodes as are missing, of the sizes that there are.
  void set_size(scaling_advice& x) const {
    uint32_t least = UINT32_MAX;
    uint32_t most = 1;
    for (const auto& n : load_) {
      least = std::min(least, member_of(n).weight);
      most = std::max(most, member_of(n).weight);
    }
    auto missing = weight() * (busy_ / (to_spare * goals_.busy) - 1);
    x.weight
      = std::clamp(static_cast<uint32_t>(std::max(missing, 0.0)), least, most);
    auto nodes = static_cast<size_t>(std::max(missing, 0.0) / x.weight);
    nodes
      = std::max({nodes, least_ - std::min(least_, load_.size()), size_t{1}});
    x.nodes = static_cast<uint32_t>(std::min(
      {nodes, size_t{goals_.step}, most_ - std::min(most_, load_.size())}));
  }

  double weight() const {
    double result = 0;
    for (const auto& x : load_)
      result += member_of(x).weight;
    return result;
  }

  /// What the nodes have to do, by the weight that does it.
  double work() const {
    double result = 0;
    for (const auto& x : load_)
      result += x.busy * member_of(x).weight;
    return result;
  }

  scaling_advice retire() const {
    if (load_.size() <= least_)
      return stay("the cluster is at its minimum size and has enough capacity");
    if (!is_spared(lightest()))
      return stay("the cluster is the right size for its load");
    if (std::none_of(load_.begin(), load_.end(), [this](const node_load& x) {
          return member_of(x).is_autoscaled;
        }))
      return stay("fewer nodes would do, but the autoscaler retires only nodes "
                  "that it has added; use 'covey decommission' for others");
    if (!outlook_.missing_copy.empty())
      return stay("no node is retired while data is short of copies: "
                  + outlook_.missing_copy);
    const auto* who = least_needed();
    if (who == nullptr)
      return stay(
        "no node can be retired: the keyspaces need the current replicas, "
        "racks and disks, or the candidate is the only member with "
        "autoscale.program");
    scaling_advice result;
    result.what = scaling::retire;
    result.who = who->who;
    result.why = "the remaining nodes would be at "
                 + percent(work() / (weight() - member_of(*who).weight))
                 + " CPU; the target is " + percent(goals_.busy);
    return result;
  }

  uint32_t lightest() const {
    uint32_t result = UINT32_MAX;
    for (const auto& x : load_)
      result = std::min(result, member_of(x).weight);
    return result;
  }

  /// Whether the others can do what a node of that weight does.
  bool is_spared(uint32_t gone) const {
    auto left = weight() - gone;
    double disk = 0;
    for (const auto& x : load_)
      disk = std::max(disk, disk_share(x));
    return left > 0 && work() / left <= to_spare * goals_.busy
           && disk * weight() / left <= to_spare * goals_.disk;
  }

  /// A StatefulSet can only remove its last pod.
  bool would_leave_gap(const member& m) const {
    auto series = series_of(m.name);
    return !series.empty()
           && std::any_of(load_.begin(), load_.end(), [&](const node_load& x) {
                const auto& other = member_of(x);
                return series_of(other.name) == series && other.rack == m.rack
                       && other.data_centre == m.data_centre
                       && (other.name.size() == m.name.size()
                             ? other.name > m.name
                             : other.name.size() > m.name.size());
              });
  }

  /// Of the largest rack the heaviest that can be spared, and of those the last
  /// one; null if every one is needed. The acting autoscaler comes last.
  const node_load* least_needed() const {
    std::map<std::pair<std::string, std::string>, int> racks;
    std::map<std::string, uint32_t> racks_in;
    for (const auto& x : load_) {
      const auto& m = member_of(x);
      if (++racks[{m.data_centre, m.rack}] == 1)
        ++racks_in[m.data_centre];
    }
    uint32_t replicas = 0;
    for (const auto& ks : epoch_.keyspaces)
      replicas = std::max(replicas, ks.replication.replicas());
    using rank = std::tuple<int, bool, uint32_t, size_t, std::string_view>;
    std::multimap<rank, const node_load*, std::greater<>> candidates;
    for (const auto& x : load_) {
      const auto& m = member_of(x);
      auto in_rack = racks[{m.data_centre, m.rack}];
      auto scales = m.id == epoch_.scales.who;
      // Somebody has to free the machine of who goes.
      if (!m.is_autoscaled
          || (scales && standby_scaler(epoch_, load_) == nullptr)
          || (in_rack == 1 && racks_in[m.data_centre] <= replicas))
        continue;
      // "n10" comes after "n9".
      candidates.emplace(
        rank{in_rack, !scales, m.weight, m.name.size(), m.name}, &x);
    }
    // Each of these checks visits all members, so try the best candidate first.
    for (const auto& candidate : candidates) {
      const auto& m = member_of(*candidate.second);
      if (is_spared(m.weight) && !would_leave_gap(m)
          && has_room_without(epoch_, outlook_.space, load_,
                              candidate.second->who, to_spare * goals_.disk))
        return candidate.second;
    }
    return nullptr;
  }

  const epoch& epoch_;
  const std::vector<node_load>& load_;
  const scaling_goals& goals_;
  const scaling_outlook& outlook_;
  double busy_;
  size_t least_;
  size_t most_;
};

} // namespace

std::string percent(double share) {
  return std::to_string(std::lround(share * 100)) + " %";
}

const member* standby_scaler(const epoch& x,
                             const std::vector<node_load>& load) {
  for (const auto& n : load)
    if (n.up && n.may_scale && x.members[n.who].id != x.scales.who)
      return &x.members[n.who];
  return nullptr;
}

scaling_advice advise(const epoch& x, const std::vector<node_load>& load,
                      const scaling_goals& goals,
                      const scaling_outlook& outlook) {
  if (load.empty()) {
    scaling_advice result;
    result.why = "no node has reported its load";
    return result;
  }
  return adviser{x, load, goals, outlook}.run();
}

scaling_advice patient_scaler::look(const scaling_advice& now, uint64_t now_s) {
  if (now.what != held_) {
    held_ = now.what;
    since_s_ = now_s;
  }
  auto wait_s
    = now.what == scaling::add ? config_.add_s : config_.retire_s * caution_;
  if (now.what == scaling::stay
      || (now_s >= since_s_ + wait_s && now_s >= not_before_s_))
    return now;
  scaling_advice result;
  result.why = now.why + "; waiting to see whether this persists";
  return result;
}

void patient_scaler::changed(scaling what, uint64_t now_s) {
  if (what == scaling::retire)
    retired_s_ = std::max<uint64_t>(now_s, 1);
  else if (retired_s_ != 0 && now_s < retired_s_ + soon_s)
    caution_ = std::min(2 * caution_, most_caution);
  else
    caution_ = 1;
  not_before_s_ = now_s + config_.rest_s;
  held_ = scaling::stay;
}

} // namespace covey::core
