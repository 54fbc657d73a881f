#include "covey/core/cluster/scaling/leader_load.hpp"

namespace covey::core {

namespace {

/// A cheaper partition does not explain why its node is busy.
constexpr uint64_t limiting_partition_us = worker_capacity_us * 3 / 10;

size_t count_workers(const cluster_view& view, const balance_input& in) {
  size_t result = 0;
  for (member_index m = 0; m < view.members(); ++m)
    result += holds_slots(view.at(m)) ? in.members[m].workers : 0;
  return result;
}

} // namespace

leader_load judge_leaders(const cluster_view& view, const balance_input& in,
                          const worker_outlook& worker) {
  leader_load result{static_cast<uint32_t>(worker.cost_us),
                     static_cast<uint32_t>(worker.planned_us)};
  // A move can lower the load by a fifth.
  if (5 * worker.partition_us < 4 * worker.planned_us || worker.planned_us == 0)
    return view.epoch().pauses_balancing ? leader_load{} : result;
  const auto& ks = *view.find_keyspace(worker.keyspace);
  const auto& load = in.partitions.at({ks.instance, worker.partition});
  if (!load.is_indivisible && worker.partition_us < limiting_partition_us)
    return {};
  auto label = "partition " + std::to_string(worker.partition) + " of keyspace "
               + ks.name;
  auto detail
    = load.split_obstacle.empty() ? "" : " (" + load.split_obstacle + ")";
  if (load.is_indivisible)
    result.obstacle = label + " has a hot key" + detail;
  else if (!ks.layout.limits.is_automatic)
    result.obstacle = label
                      + " does not split automatically; run 'covey keyspace "
                        "alter "
                      + ks.name + " --splits auto'";
  else if (ks.partitions + ks.layout.added.size() < count_workers(view, in))
    result.obstacle = label + " has yet to split onto a free worker" + detail;
  return result;
}

} // namespace covey::core
