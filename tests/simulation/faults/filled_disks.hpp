// Disks that fill up with data, and stay full until the data goes.

#pragma once

#include "covey/tests/simulation/faults/member_operator.hpp"
#include "covey/tests/simulation/world/sim_caller.hpp"

namespace covey::simulation {

/// Fills one disk, two, or all. A majority with room must keep writing, every
/// key must stay readable, and a node must be able to join. Deleting the keys
/// or emptying the keyspace must then end the condition.
class filled_disks {
public:
  /// Needs a healthy cluster.
  filled_disks(sim_net& net, sim_cluster& cluster, sim_caller& caller,
               member_operator& members, std::string keyspace);

  /// Returns the first violation, or an empty string.
  std::string run();

private:
  std::vector<wire::PutRequest> make_ballast(size_t count);
  /// Returns the number of disks that are full afterwards.
  size_t fill();
  std::string add_node();
  std::string await_join();
  std::string make_room();
  std::string delete_keys();
  std::string empty_keyspace();
  bool has_room() const;

  sim_net& net_;
  sim_cluster& cluster_;
  sim_caller& caller_;
  member_operator& members_;
  std::string keyspace_;
  std::vector<wire::GetRequest> gets_;
};

} // namespace covey::simulation
