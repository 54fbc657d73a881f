// Moves the leaders and replicas of a `partition_cluster`.

#pragma once

#include "covey/core/cluster/changes/partition_planner.hpp"
#include "covey/tests/actors/linearizable/partition_cluster.hpp"

namespace covey::test {

/// Operations take no virtual time, so it draws the partitions' costs.
class simulated_balancer {
public:
  /// `cluster` outlives this object.
  explicit simulated_balancer(partition_cluster& cluster) : cluster_(cluster) {}

  /// Other partitions become the busy ones.
  void shift_load() {
    costs_us_.clear();
  }

  /// One round of the real planner. Returns false if it moves nothing.
  bool plan() {
    const auto& view = cluster_.newest();
    core::balance_input input;
    input.members.resize(view.members());
    auto reports = cluster_.leader_reports();
    for (const auto& [id, report] : reports) {
      auto& load = input.partitions[{keyspace().instance, id}];
      load.leader = report.leader.value();
      load.voters = report.voters;
      load.cost_us = cost_us(id, reports.size());
    }
    auto change = core::plan_balance(view, input).change;
    if (!change)
      return false;
    COVEY_CHECK(cluster_.decide(*change));
    ++planned_epochs;
    return true;
  }

  /// Gives the partition of `key` a random leader, and often other replicas.
  void move_at_random(std::string_view key) {
    core::partition_move x{"default", cluster_.partition_of(key).index, {}, {}};
    x.leader = static_cast<core::member_index>(cluster_.random()
                                               % cluster_.nodes.size());
    if (cluster_.chance(70))
      x.slot = static_cast<uint16_t>(cluster_.random() % core::slot_count);
    if (cluster_.decide(core::move_partitions{cluster_.newest().id(), {x}}))
      ++random_moves;
  }

  size_t planned_epochs = 0;
  size_t random_moves = 0;

private:
  const core::keyspace& keyspace() const {
    return cluster_.newest().keyspaces().front();
  }
  /// About four partitions are busy.
  uint32_t cost_us(uint32_t partition, size_t partitions) {
    auto [i, is_new] = costs_us_.try_emplace(partition);
    if (is_new && cluster_.random() % partitions < 4)
      i->second = static_cast<uint32_t>(200'000 + cluster_.random() % 400'000);
    return i->second;
  }

  partition_cluster& cluster_;
  std::map<uint32_t, uint32_t> costs_us_;
};

} // namespace covey::test
