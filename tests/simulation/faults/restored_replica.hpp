// A replica returns to an old copy while its recent writes are out of reach.

#pragma once

#include "covey/tests/simulation/world/sim_caller.hpp"

#include <string>

namespace covey::simulation {

/// Random faults rarely line up like this. Each function returns a violation,
/// or an empty string. The cluster must be whole, and is left to recover.
class restored_replica {
public:
  restored_replica(sim_net& net, sim_cluster& cluster, sim_caller& caller)
    : net_(net), cluster_(cluster), caller_(caller) {}

  /// The only replica that still has an element is down. A remove of that
  /// element must either fail or take effect.
  std::string remove_element(const std::string& mergeable_keyspace);
  /// The node starts twice with one boot generation. The writes of its second
  /// start must be executed.
  std::string repeat_boot_generation(const std::string& linearizable_keyspace);

private:
  /// Stops the node cleanly, copies its disk, and starts it again.
  /// Nothing if the restart makes the node give up its disk. That can follow an
  /// earlier restore under the same boot generation, because peers remember the
  /// highest commit count of a generation.
  std::optional<sim_cluster::disk_copy> take_copy(host n);
  void await_connections();

  sim_net& net_;
  sim_cluster& cluster_;
  sim_caller& caller_;
};

} // namespace covey::simulation
