#define CAF_SUITE core.run

#include "covey/core/cluster/gossip/run.hpp"

#include <caf/test/unit_test.hpp>

#include <random>
#include <set>

namespace run_test {

using namespace covey::core;

namespace {

constexpr uint64_t now_s = 1'800'000'000;
constexpr uint64_t year_s = 365ull * 24 * 3600;

} // namespace

CAF_TEST(the first run is the time and a later one is a later time) {
  CAF_CHECK_EQUAL(next_run(0, now_s, 7), now_s);
  CAF_CHECK_EQUAL(next_run(now_s - 1, now_s, 7), now_s);
}

CAF_TEST(a run is later than the one before whatever the clock says) {
  for (uint64_t previous : {uint64_t{0}, now_s, now_s + 5 * year_s})
    for (uint64_t clock :
         {uint64_t{0}, now_s, uint64_t{1} << 32, max_run * 2}) {
      auto run = next_run(previous, clock, 12'345);
      CAF_CHECK(run > previous);
      CAF_CHECK(is_plausible_run(run));
    }
}

CAF_TEST(copies of a disk take different runs though the clock is behind) {
  std::mt19937_64 random{1};
  // Once a year ahead; a machine that thinks it is 1970; a copy that is
  // restored together with the clock of its snapshot.
  for (uint64_t previous : {now_s + year_s, now_s + 3600}) {
    std::set<uint64_t> runs;
    for (int copy = 0; copy < 10; ++copy) {
      runs.insert(next_run(previous, now_s, random()));
      runs.insert(next_run(previous, 0, random()));
    }
    CAF_CHECK_EQUAL(runs.size(), 20u);
  }
}

CAF_TEST(a process that ends at once does not run away from the time) {
  std::mt19937_64 random{1};
  // Ten starts a second for a minute, and then one every second.
  uint64_t run = now_s;
  for (uint64_t start = 0; start < 60; ++start)
    run = next_run(run, now_s + start / 10, random());
  CAF_CHECK(run <= now_s + 60);
  // With a wrong clock, 1,000 starts stay where nodes of 0.1.0 accept them.
  run = now_s + 3600;
  for (int start = 0; start < 1000; ++start)
    run = next_run(run, now_s, random());
  CAF_CHECK(run < now_s + year_s);
}

} // namespace run_test
