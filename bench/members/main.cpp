// covey_members_sim: links, gossip and epochs of a large cluster in virtual
// time (docs/reference/sizing.md).

#include "covey/bench/members/scenario.hpp"
#include "covey/core/ring/epoch.hpp"

#include <CLI/CLI.hpp>
#include <cstdio>

int main(int argc, char** argv) try {
  CLI::App app{"Simulate the links, gossip and epochs of a large cluster."};
  size_t members = 1000;
  std::vector<uint64_t> seeds{1};
  app.add_option("--members", members, "Members before ten more join")
    ->check(CLI::Range(size_t{20}, covey::core::max_members
                                     - covey::bench::joining_members));
  app.add_option("--seeds", seeds, "Random seeds, one run each")
    ->delimiter(',');
  CLI11_PARSE(app, argc, argv);
  for (auto seed : seeds) {
    std::printf("%zu members, seed %llu\n", members,
                static_cast<unsigned long long>(seed));
    covey::bench::run_scenario(members, seed);
  }
  std::puts("passed");
  return 0;
} catch (const std::exception& failure) {
  std::fprintf(stderr, "covey_members_sim: %s\n", failure.what());
  return 1;
}
