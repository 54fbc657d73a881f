// A keyspace in which clients take leases while an operator resets it.

#pragma once

#include "covey/tests/simulation/checks/lease_history.hpp"
#include "covey/tests/simulation/world/sim_caller.hpp"

namespace covey::simulation {

/// In a linearizable keyspace, clients compete for each lease. Under the other
/// policies each lease has a key of its own, and is read after the faults.
class scratch_keyspace {
public:
  /// The keyspace must be in the cluster's first epoch.
  scratch_keyspace(sim_net& net, sim_cluster& cluster, sim_caller& caller,
                   core::conflict_policy policy);
  scratch_keyspace(const scratch_keyspace&) = delete;
  scratch_keyspace& operator=(const scratch_keyspace&) = delete;

  static std::string name_for(core::conflict_policy policy);

  core::conflict_policy policy() const {
    return policy_;
  }
  const std::string& name() const {
    return name_;
  }
  /// See `lease_history`.
  void set_clock_error(uint64_t us);

  // These three return before the reply.
  void take_lease();
  /// Empties the keyspace, or removes it.
  void reset(bool removes);
  /// Adds the keyspace again if it has been removed.
  void recreate();

  /// Whether a request to empty it, or to remove or add it, awaits its reply.
  bool is_resetting(bool removes) const {
    return (removes ? removing_ : emptying_) > 0;
  }
  bool exists() const;
  /// After the faults: reads every lease. Returns the first violation, if any.
  std::string check();

private:
  void compete();
  /// Whether every node stamps new writes after the latest emptying.
  bool is_cutoff_known() const;
  void change(const wire::KeyspaceRequest& request, uint32_t& pending);
  lease_event& begin_event(std::string key);

  sim_net& net_;
  sim_cluster& cluster_;
  sim_caller& caller_;
  core::conflict_policy policy_;
  std::string name_;
  lease_history history_;
  uint32_t emptying_ = 0;
  uint32_t removing_ = 0;
};

} // namespace covey::simulation
