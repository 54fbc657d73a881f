// Several workers publish their request latency to one node.

#define CAF_SUITE actors.latency_publisher

#include "covey/actors/node/latency_publisher.hpp"

#include <caf/test/unit_test.hpp>

#include <array>

namespace latency_publisher_test {

using namespace covey;

namespace {

struct worker {
  latency_publisher publisher{0};
  node_counters counters;
  /// Of its requests. 0: it has none.
  uint64_t latency_us = 1'000;
};

struct fixture {
  /// Ten ticks a second, each after 20 requests per worker.
  void run(int seconds) {
    for (int i = 0; i < 10 * seconds; ++i) {
      now_us += 100'000;
      moves.carried += copied_per_tick;
      for (auto& x : workers) {
        for (int n = 0; n < 20 && x.latency_us != 0; ++n)
          x.publisher.add(x.latency_us);
        x.publisher.tick(now_us, x.counters, moves);
      }
    }
  }

  std::array<worker, 3> workers;
  move_signals moves{1};
  uint64_t now_us = 1'000'000'000;
  uint64_t copied_per_tick = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(latency_publisher_tests, fixture)

CAF_TEST(a slow second counts once whether one worker or all notice it) {
  run(5);
  copied_per_tick = 1'000'000;
  run(5);
  CAF_CHECK_EQUAL(moves.slowed.load(), 0u);
  workers[2].latency_us = 10'000;
  run(5);
  CAF_CHECK_EQUAL(moves.slowed.load(), 5u);
  workers[0].latency_us = workers[1].latency_us = 10'000;
  run(5);
  CAF_CHECK_EQUAL(moves.slowed.load(), 10u);
}

CAF_TEST(an idle worker withdraws its p99 but keeps its baseline) {
  run(5);
  CAF_CHECK_GREATER(workers[0].counters.p99_us.load(), 1'000u);
  workers[0].latency_us = 0;
  run(25);
  CAF_CHECK_EQUAL(workers[0].counters.p99_us.load(), 0u);
  CAF_CHECK_GREATER(workers[0].counters.usual_p99_us.load(), 1'000u);
  CAF_CHECK_GREATER(workers[1].counters.p99_us.load(), 1'000u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace latency_publisher_test
