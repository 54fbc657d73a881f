// Observes which mechanisms the nodes of a simulated cluster are using.

#pragma once

#include "covey/tests/simulation/checks/coverage.hpp"
#include "covey/tests/simulation/world/sim_cluster.hpp"

#include <map>

namespace covey::simulation {

/// Goes by the frames on the network and by the nodes' own counters, and not by
/// what a seed has drawn.
class mechanism_watch {
public:
  mechanism_watch(sim_net& net, sim_cluster& cluster);
  ~mechanism_watch();
  mechanism_watch(const mechanism_watch&) = delete;
  mechanism_watch& operator=(const mechanism_watch&) = delete;

  /// Which of repairs, splits, merges, relays, pieces and eviction were in
  /// effect since the last call.
  feature_set take();

private:
  void inspect_frame(std::string_view bytes);
  /// Notes the feature if this counter of the node has risen.
  void note_counter(feature x, host n, uint64_t value);

  sim_net& net_;
  sim_cluster& cluster_;
  feature_set seen_;
  std::map<std::pair<feature, host>, uint64_t> counters_;
};

} // namespace covey::simulation
