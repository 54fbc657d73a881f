#include "covey/core/cluster/scaling/room_forecast.hpp"

#include "covey/core/cluster/changes/disk_relief.hpp"
#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/changes/ring_shares.hpp"

#include <algorithm>
#include <set>

namespace covey::core {

namespace {

/// A node helps if it removes this part of the goal, or of a smaller excess.
constexpr double least_help = 0.1;
constexpr size_t max_tried_places = 8;

/// By member: the bytes that it holds once the changes of `x` have finished,
/// and the balancer has no move left.
std::vector<double> settled_bytes(epoch x, const cluster_space& space) {
  while (!x.changes.empty())
    apply_first_change(x);
  cluster_view view{std::make_shared<const epoch>(x)};
  disk_model model{view, space};
  auto any_replica = [](size_t, member_index) {
    return true;
  };
  if (!x.pauses_balancing)
    relieve_disks(model, comfortable_fill, any_replica, true);
  std::vector<double> result;
  for (member_index m = 0; m < view.members(); ++m)
    result.push_back(model.disks()[m].planned);
  if (x.pauses_balancing || !may_need_other_shares(x, space))
    return result;
  if (auto made = make_next(x, adjust_ring_shares{}, space); made.next) {
    cluster_view next{view,
                      std::make_shared<const epoch>(std::move(*made.next))};
    disk_model slots{next, space};
    for (member_index m = 0; m < view.members(); ++m)
      result[m] += slots.disks()[m].in_slots - model.disks()[m].in_slots;
  }
  return result;
}

class room_forecast {
public:
  room_forecast(const epoch& x, const cluster_space& space,
                const std::vector<node_load>& load, double goal)
    : view_(std::make_shared<const epoch>(x)), model_(view_, space),
      space_(space), load_(load), goal_(goal) {}

  /// The share of its disk that a member uses with these bytes of data. Its
  /// logs and other files stay as they are.
  double share(const node_load& x, double bytes) const {
    auto others = std::max(0.0, static_cast<double>(x.disk_used)
                                  - model_.disks()[x.who].planned);
    return (bytes + others) / std::max(1.0, size_of(x));
  }

  /// The sum of the shares above the goal.
  double excess(const std::vector<double>& bytes) const {
    double result = 0;
    for (const auto& x : load_)
      result += std::max(0.0, share(x, bytes[x.who]) - goal_);
    return result;
  }

  /// The racks of the fullest members, and then the other racks.
  std::vector<node_place> places() const {
    auto members = load_;
    std::stable_sort(members.begin(), members.end(), [](auto& x, auto& y) {
      return disk_share(x) > disk_share(y);
    });
    std::vector<node_place> result;
    std::set<std::pair<std::string, std::string>> seen;
    for (const auto& x : members)
      if (const auto& m = view_.at(x.who);
          result.size() < max_tried_places
          && seen.emplace(m.data_centre, m.rack).second)
        result.push_back({m.data_centre, m.rack});
    return result;
  }

  /// The excess with one more node, or nothing if that node could not join.
  std::optional<double> excess_with(const node_place& where) const {
    const auto& like = typical_member(where.data_centre);
    member added{{UINT64_MAX, UINT64_MAX},
                 "planned.node",
                 "planned.node",
                 1,
                 where.rack,
                 where.data_centre,
                 view_.at(like.who).weight};
    auto space = space_;
    auto capacity = space.disk_of(like.who).capacity;
    space.disks.resize(view_.members());
    space.disks.push_back({capacity, capacity, 0});
    auto made = make_next(view_.epoch(), add_member{added}, space);
    if (!made.next)
      return std::nullopt;
    auto bytes = settled_bytes(std::move(*made.next), space);
    return excess(bytes)
           + std::max(0.0, bytes.back() / std::max(1.0, size_of(like)) - goal_);
  }

  /// What takes the member's disk, and what would help.
  std::string remedy(const node_load& x) const {
    const disk_model::partition* largest = nullptr;
    for (const auto& p : model_.partitions())
      if (p.is_planned_on(x.who)
          && (largest == nullptr || p.bytes > largest->bytes))
        largest = &p;
    const auto& disk = model_.disks()[x.who];
    if (4 * disk.planned < static_cast<double>(x.disk_used))
      return "keys and values take only " + megabytes_text(disk.planned)
             + " there; run 'covey compact', or give it a larger disk";
    if (largest == nullptr || largest->bytes < disk.in_slots)
      return "the replication keeps its slots there; give it a larger disk";
    const auto& ks = *largest->ks;
    return "partition " + std::to_string(largest->id) + " of keyspace "
           + ks.name + " takes " + megabytes_text(largest->bytes)
           + " on each of its nodes; give them larger disks, or run 'covey "
             "keyspace "
           + (ks.layout.may_split ? "split " + ks.name
                                  : "alter " + ks.name + " --splits auto")
           + "'";
  }

private:
  static double size_of(const node_load& x) {
    return static_cast<double>(x.disk_used + x.disk_free);
  }

  /// A new machine is assumed to be like the last one that the autoscaler has
  /// added, or else like the median of its data centre.
  const node_load& typical_member(const std::string& data_centre) const {
    std::vector<const node_load*> members;
    for (const auto& x : load_)
      if (view_.at(x.who).data_centre == data_centre)
        members.push_back(&x);
    for (auto i = members.rbegin(); i != members.rend(); ++i)
      if (view_.at((*i)->who).is_autoscaled)
        return **i;
    std::sort(members.begin(), members.end(), [](auto* x, auto* y) {
      return size_of(*x) < size_of(*y);
    });
    return *members[members.size() / 2];
  }

  cluster_view view_;
  disk_model model_;
  const cluster_space& space_;
  const std::vector<node_load>& load_;
  double goal_;
};

} // namespace

room_advice advise_on_room(const epoch& x, const cluster_space& space,
                           const std::vector<node_load>& load,
                           const node_load& fullest, double goal) {
  const auto& who = x.members[fullest.who];
  // Without sizes, all data is assumed to spread over the nodes of a rack.
  if (space.disks.empty())
    return {node_place{who.data_centre, who.rack}, {}};
  if (!space.is_counted)
    return {std::nullopt, "the sizes of the keyspaces are still being counted"};
  room_forecast forecast{x, space, load, goal};
  auto without = forecast.excess(settled_bytes(x, space));
  if (without == 0)
    return {std::nullopt,
            "the balancer is moving data to disks with more room"};
  room_advice result;
  auto best = without - least_help * std::min(goal, without);
  for (const auto& where : forecast.places())
    if (auto with = forecast.excess_with(where); with && *with < best) {
      result.where = where;
      best = *with - least_help * std::min(goal, without);
    }
  if (!result.where)
    result.obstacle = "more nodes would not help: " + forecast.remedy(fullest);
  return result;
}

bool has_room_without(const epoch& x, const cluster_space& space,
                      const std::vector<node_load>& load, member_index who,
                      double goal) {
  auto made = make_next(x, leave_member{x.members[who].id}, space);
  if (!made.next || space.disks.empty())
    return made.next.has_value();
  room_forecast forecast{x, space, load, goal};
  auto bytes = settled_bytes(std::move(*made.next), space);
  return space.is_counted
         && std::all_of(load.begin(), load.end(), [&](const node_load& n) {
              return n.who == who || forecast.share(n, bytes[n.who]) <= goal;
            });
}

} // namespace covey::core
