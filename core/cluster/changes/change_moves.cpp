#include "covey/core/cluster/changes/change_moves.hpp"

#include "covey/core/cluster/changes/disk_model.hpp"
#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/core/cluster/changes/replication_change.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// One of each group.
std::map<uint32_t, const keyspace*> groups_of(const epoch& x) {
  std::map<uint32_t, const keyspace*> result;
  for (const auto& k : x.keyspaces)
    if (!k.is_cache())
      result.emplace(group_of(k), &k);
  return result;
}

answers never_gone(member_index) {
  return answers::later;
}

/// Homes that stay give nothing away, and gain nothing.
void leave_out_homes(std::vector<slot_move>& plan, const ring& before) {
  plan.erase(std::remove_if(plan.begin(), plan.end(),
                            [&](const slot_move& x) {
                              return before.at(x.slot).is_home(x.to);
                            }),
             plan.end());
}

/// `plan` is sorted by slot.
void add_partitions(const keyspace& ks, const std::vector<slot_move>& plan,
                    const cluster_space& space, move_sizes& out) {
  for (auto id : group_ids(ks)) {
    auto slot = slot_of_partition(ks, id);
    auto i = std::partition_point(plan.begin(), plan.end(),
                                  [slot](const slot_move& x) {
                                    return x.slot < slot;
                                  });
    for (; i != plan.end() && i->slot == slot; ++i) {
      auto& size = out[{i->displaced, i->to}];
      ++size.partitions;
      size.bytes += space.bytes_of_partition(ks.instance, id);
    }
  }
}

} // namespace

move_size size_of_active_change(const cluster_view& view,
                                const cluster_space& space) {
  disk_model model{view, space};
  move_size result;
  for (const auto& x : model.disks())
    result.bytes += static_cast<uint64_t>(x.incoming / space.disk_ratio);
  for (const auto& x : model.partitions())
    for (auto m : x.holders)
      result.partitions += x.is_present_on(m) ? 0 : 1;
  return result;
}

move_sizes moves_of_change(const epoch& x, const uuid& member,
                           const cluster_space& space) {
  auto at = x;
  auto is_it = [&](const member_change& c) {
    return c.member == member;
  };
  if (std::none_of(at.changes.begin(), at.changes.end(), is_it))
    return {};
  for (auto batch = active_batch(at);
       std::none_of(batch.begin(), batch.end(), is_it);
       batch = active_batch(at))
    apply_first_change(at);
  std::set<member_index> gone;
  for (const auto& c : active_batch(at))
    if (auto m = given_up(at, c))
      gone.insert(*m);
  auto after = members_after_change(at);
  move_sizes result;
  for (const auto& [group, ks] : groups_of(at)) {
    auto old = ring_before_change(at, ks->replication);
    ring next{after, replication_after_change(at, *ks)};
    auto plan
      = at.changes.front().kind == change_kind::replication
          ? plan_replication(old, next, after, {!at.lost.empty(), never_gone})
          : plan_moves(old, next, after);
    leave_out_homes(plan, old);
    for (auto& move : plan)
      if (move.displaced && gone.count(*move.displaced) != 0)
        move.displaced.reset();
    for (const auto& [way, slots] : count_moves(plan)) {
      result[way].slots += slots;
      result[way].bytes += space.bytes_of_group(group) * slots / slot_count;
    }
    for (const auto& k : at.keyspaces)
      if (k.instance != 0 && group_of(k) == group)
        add_partitions(k, plan, space, result);
  }
  return result;
}

} // namespace covey::core
