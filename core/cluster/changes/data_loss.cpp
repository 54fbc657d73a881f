#include "covey/core/cluster/changes/data_loss.hpp"

#include "covey/core/cluster/changes/given_up.hpp"
#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/core/cluster/changes/replication_change.hpp"
#include "covey/core/cluster/rebalancing/move_plan.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>

namespace covey::core {

namespace {

/// Homes that cannot be asked for slots that nobody else can give, and members
/// that the change can neither wait for nor leave behind.
std::set<member_index> waited_for(const cluster_view& view,
                                  const liveness_view& seen) {
  std::set<member_index> result;
  auto under_way = moves_of(view);
  const auto& gone = under_way.gone;
  if (!can_make_way(view))
    std::set_intersection(under_way.awaited.begin(), under_way.awaited.end(),
                          gone.begin(), gone.end(),
                          std::inserter(result, result.end()));
  auto there = [&](member_index m) {
    return gone.count(m) == 0 && seen.state_of(m) == health::up;
  };
  auto when = [&](member_index m) {
    return there(m)             ? answers::now
           : gone.count(m) != 0 ? answers::never
                                : answers::later;
  };
  for (const auto& [to, slots] : under_way.handovers)
    for (const auto& [slot, from] : slots)
      std::remove_copy_if(from.begin(), from.end(),
                          std::inserter(result, result.end()), there);
  auto lost = lost_members(view.epoch());
  for (const auto& [group, moves] : under_way.by_group) {
    const auto& keyspaces = view.keyspaces();
    auto ks = std::find_if(keyspaces.begin(), keyspaces.end(),
                           [g = group](const placed_keyspace& k) {
                             return k.group == g;
                           });
    for (const auto& x : moves) {
      auto list = ks->at(x.slot);
      const auto& members = view.epoch().members;
      auto sources
        = view.change()->kind == change_kind::replication
            ? sources_of_replication(list, members, x.to,
                                     {!view.epoch().lost.empty(), when})
            : sources_without(list, members, x.to, when);
      if (lost[x.to] || gone.count(x.to) != 0
          || (x.displaced && there(*x.displaced)) || !sources.empty())
        continue;
      for (uint32_t i = 0; i < list.homes; ++i)
        if ((list.before >> i & 1) != 0 && !there(list[i]))
          result.insert(list[i]);
    }
  }
  return result;
}

/// Whether some partition has not applied the current epoch. Only its replicas
/// know whether it lacks a majority or is merely slow, and refounding ignores
/// the slow ones.
bool has_blocked_partition(const cluster_view& view,
                           const liveness_view& seen) {
  return !partition_placement{view}.all_partitions_have([&](member_index m) {
    return seen.moving(m).configured >= view.id().number;
  });
}

/// Refounding needs the vote of every member that is not lost.
std::set<member_index> missing_voters(const cluster_view& view,
                                      const liveness_view& seen) {
  std::set<member_index> result;
  auto gone = given_up_since(view.epoch(), 0);
  auto lost = lost_members(view.epoch());
  for (member_index m = 0; m < view.members(); ++m)
    if (view.at(m).state != member_state::removed && !lost[m]
        && (gone.count(m) != 0 || seen.state_of(m) != health::up))
      result.insert(m);
  return result;
}

/// Without a membership change, no member can be recorded as lost.
std::optional<accept_loss> refounding_only(const cluster_view& view,
                                           const liveness_view& seen,
                                           std::string& error) {
  auto missing = missing_voters(view, seen);
  if (missing.empty())
    return accept_loss{};
  error = "member " + view.at(*missing.begin()).name
          + " is down and may have newer data; start it, or run 'covey remove' "
            "first if it is permanently lost";
  return std::nullopt;
}

} // namespace

std::vector<slot_loss> losses_of(const epoch& x) {
  std::vector<slot_loss> result;
  if (x.lost.empty())
    return result;
  auto lost = lost_members(x);
  auto members = members_before_change(x);
  for (const auto& ks : x.keyspaces) {
    if (ks.is_cache() || ks.removed)
      continue;
    ring whole{members, ks.replication};
    std::map<uint32_t, std::vector<uint16_t>> by_left;
    for (uint32_t i = 0; i < slot_count; ++i) {
      auto list = whole.at(placing_slot(ks, i));
      auto left = static_cast<uint32_t>(std::count_if(
        list.begin(), list.begin() + list.homes, [&](member_index m) {
          return !lost[m];
        }));
      // A majority has every write of a linearizable keyspace.
      if (left < list.homes && !(ks.is_linearizable() && 2 * left > list.homes))
        by_left[left].push_back(static_cast<uint16_t>(i));
    }
    for (auto& [left, slots] : by_left)
      result.push_back({ks.name, whole.replicas(), left, std::move(slots)});
  }
  return result;
}

std::optional<accept_loss> accepted_loss(const cluster_view& view,
                                         const liveness_view& seen,
                                         const std::vector<uuid>& named,
                                         std::string& error) {
  const auto& x = view.epoch();
  auto is_blocked = has_blocked_partition(view, seen);
  if (x.changes.empty() && is_blocked)
    return refounding_only(view, seen, error);
  if (x.changes.empty()) {
    error
      = "no membership change is in progress, so no slot is waiting for data";
    return std::nullopt;
  }
  auto gone = given_up_since(x, 0);
  auto waited = waited_for(view, seen);
  if (is_blocked)
    waited.merge(missing_voters(view, seen));
  accept_loss result;
  for (const auto& id : named) {
    auto m = x.find_member(id).value();
    if (gone.count(m) == 0 && seen.state_of(m) == health::up) {
      error = "member " + x.members[m].name
              + " is up and can supply its data; there is no loss to accept";
      return std::nullopt;
    }
    if (waited.count(m) == 0) {
      error = "no slot is waiting for data from member " + x.members[m].name;
      return std::nullopt;
    }
    result.members.push_back(id);
  }
  if (waited.empty() && !is_blocked) {
    error = "no slot is waiting for lost data; run 'covey members' to see the "
            "progress of the change";
    return std::nullopt;
  }
  std::string others;
  for (auto m : waited) {
    const auto& id = x.members[m].id;
    if (std::find(named.begin(), named.end(), id) != named.end())
      continue;
    result.members.push_back(id);
    if (gone.count(m) == 0)
      others += (others.empty() ? "" : ", ") + x.members[m].name;
  }
  if (!others.empty()) {
    error
      = "the missing data may still exist on members that are down: " + others
        + "; start them, or name them in the command if their data is "
          "permanently lost";
    return std::nullopt;
  }
  return result;
}

} // namespace covey::core
