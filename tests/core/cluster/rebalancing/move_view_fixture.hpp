// The slot mover's view of a cluster whose members change.

#pragma once

#include "covey/core/cluster/rebalancing/move_view.hpp"
#include "covey/tests/core/cluster/changes/epoch_changes.hpp"

namespace covey::core::test {

/// n1 of four connected members, with one keyspace of three replicas.
struct move_view_fixture {
  move_view_fixture() {
    auto first = std::make_shared<epoch>(make_epoch());
    first->members.back().data_centre = "dc1";
    first->keyspaces.resize(1);
    cluster.adopt(std::make_shared<const cluster_view>(first));
    cluster.connected = {1, 2, 3};
    gossip->members.resize(4);
    cluster.liveness = gossip;
  }

  /// True if the active change continues in the new epoch.
  bool decide(const epoch_change& change) {
    auto next = std::make_shared<epoch>(after(cluster.view->epoch(), change));
    return cluster.adopt(
      std::make_shared<const cluster_view>(*cluster.view, next));
  }
  bool gain_slots() {
    return decide(set_weight{cluster.view->at(0).id, 2});
  }

  move_view cluster;
  std::shared_ptr<liveness_view> gossip = std::make_shared<liveness_view>();
};

} // namespace covey::core::test
