#include "covey/tests/simulation/faults/recovery.hpp"

namespace covey::simulation {

std::chrono::seconds settling_time(const sim_cluster& cluster) {
  const auto& options = cluster.options();
  // Slots may have to move for several members, one after the other.
  return std::chrono::seconds(options.joins || options.losses ? 240 : 60);
}

bool await_recovery(sim_net& net, sim_cluster& cluster, faults& storm,
                    member_operator& members) {
  auto is_whole = [&] {
    return cluster.connected() && members.settled() && cluster.no_hints();
  };
  auto limit = net.now() + settling_time(cluster);
  // The cluster first gets time to recover without help.
  auto operator_arrives = net.now() + std::chrono::seconds(30);
  // Nodes that exit only now are started again.
  for (; !is_whole() && net.now() < limit; cluster.bury()) {
    storm.calm();
    net.run_for(std::chrono::milliseconds(100));
    members.look_after();
    if (net.now() >= operator_arrives)
      cluster.restart_outdated();
  }
  return is_whole();
}

std::vector<std::string> await_convergence(sim_net& net, sim_cluster& cluster,
                                           faults& storm) {
  auto limit = net.now() + std::chrono::seconds(30);
  auto different = cluster.divergence();
  for (; !different.empty() && net.now() < limit; cluster.bury()) {
    storm.calm();
    net.run_for(std::chrono::milliseconds(200));
    if (cluster.connected())
      different = cluster.divergence();
  }
  return different;
}

} // namespace covey::simulation
