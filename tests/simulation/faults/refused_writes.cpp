#include "covey/tests/simulation/faults/refused_writes.hpp"

namespace covey::simulation {

namespace {

using std::chrono::milliseconds;

/// Disks may have much to do still.
constexpr int max_write_attempts = 5;

bool takes_write(sim_net& net, sim_client& writer, const history& log,
                 const key_name& key) {
  for (int attempt = 0; attempt < max_write_attempts; ++attempt) {
    writer.write(key);
    net.run_until(
      [&] {
        return writer.idle();
      },
      milliseconds(5'000));
    if (log.puts().back().result == outcome::acknowledged)
      return true;
    net.run_for(milliseconds(500));
  }
  return false;
}

} // namespace

std::vector<std::string> refused_writes(caf::actor_system& sys, sim_net& net,
                                        sim_cluster& cluster, history& log) {
  sim_client writer{sys, net, cluster, log, 96, {}};
  writer.stop();
  std::vector<std::string> result;
  for (const auto& key : sim_client::keys())
    if (key.lww() && !takes_write(net, writer, log, key))
      result.push_back(key.full() + " takes no writes after the faults");
  // Homes that the answers did not wait for have them before what comes next.
  net.run_for(milliseconds(1'000));
  return result;
}

} // namespace covey::simulation
