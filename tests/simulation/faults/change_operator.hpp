// The operator of the mixed scenario.

#pragma once

#include "covey/tests/simulation/checks/coverage.hpp"
#include "covey/tests/simulation/faults/member_operator.hpp"
#include "covey/tests/simulation/world/scratch_keyspace.hpp"

#include <deque>

namespace covey::simulation {

feature feature_of(core::conflict_policy x);

/// Requests the administrative changes that a seed has drawn, whatever state
/// the cluster is in.
class change_operator {
public:
  change_operator(sim_net& net, sim_cluster& cluster, member_operator& members,
                  std::deque<scratch_keyspace>& scratch,
                  const feature_set& drawn);

  /// Tries to start a change that moves data, before the faults begin.
  void begin_period();
  /// Requests one change, perhaps.
  void act();
  /// Notes that the changes in progress meet these policies and faults.
  void cover(const feature_set& policies, const feature_set& faults,
             coverage& out);

private:
  void request(feature what);
  void propose(const core::epoch_change& what);
  void cancel(const core::epoch& known);

  sim_net& net_;
  sim_cluster& cluster_;
  member_operator& members_;
  std::deque<scratch_keyspace>& scratch_;
  std::vector<feature> kinds_;
  /// Changes that leave no mark in the epoch, since the last `cover`.
  feature_set requested_;
  uint32_t added_ = 0;
};

} // namespace covey::simulation
