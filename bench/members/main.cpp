// covey_members_sim: links, gossip and epochs of a large cluster in virtual
// time (docs/reference/sizing.md).

#include "covey/bench/members/scenario.hpp"
#include "covey/core/cluster/ring/epoch.hpp"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <stdexcept>

int main(int argc, char** argv) try {
  using namespace covey::bench;
  CLI::App app{"Simulate the links, gossip and epochs of a large cluster."};
  std::vector<size_t> sizes{1000};
  std::vector<double> losses{0};
  std::vector<uint64_t> seeds{1};
  auto gossip_only = false;
  app.add_option("--members", sizes, "Initial cluster sizes, one run each")
    ->check(CLI::Range(size_t{2}, covey::core::max_members - joining_members))
    ->delimiter(',');
  app
    .add_option("--loss", losses,
                "Percentages of probes and gossip messages lost, one run each")
    ->check(CLI::Range(0.0, 100.0))
    ->delimiter(',');
  app.add_option("--seeds", seeds, "Random seeds, one run each")
    ->delimiter(',');
  app.add_flag("--gossip-only", gossip_only,
               "Check false failure reports and how fast gossip spreads, "
               "instead of rack failures, joins and partitions");
  CLI11_PARSE(app, argc, argv);
  for (auto members : sizes)
    if (!gossip_only && members < min_scenario_members)
      throw std::invalid_argument{"fewer than "
                                  + std::to_string(min_scenario_members)
                                  + " members need --gossip-only"};
  auto* simulate = gossip_only ? run_gossip_scenario : run_scenario;
  for (auto members : sizes)
    for (auto loss : losses)
      for (auto seed : seeds) {
        std::printf("%zu members, seed %llu, %g%% loss\n", members,
                    static_cast<unsigned long long>(seed), loss);
        simulate({members, seed, loss});
      }
  std::puts("passed");
  return 0;
} catch (const std::exception& failure) {
  std::fprintf(stderr, "covey_members_sim: %s\n", failure.what());
  return 1;
}
