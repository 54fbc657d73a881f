#define CAF_SUITE core.hybrid_clock

#include "covey/core/leaderless/records/hybrid_clock.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <limits>
#include <random>

namespace hybrid_clock_test {

using covey::core::hybrid_clock;

namespace {

constexpr auto end_of_time = std::numeric_limits<uint64_t>::max();

} // namespace

CAF_TEST(follows the wall clock while it moves forward) {
  hybrid_clock clock{100};
  CAF_CHECK_EQUAL(clock.next(1000, 0), 1000u);
  CAF_CHECK_EQUAL(clock.next(2000, 1500), 2000u);
}

CAF_TEST(never goes backwards when the wall clock does) {
  hybrid_clock clock{100};
  CAF_CHECK_EQUAL(clock.next(1000, 0), 1000u);
  CAF_CHECK_EQUAL(clock.next(1000, 0), 1001u);
  CAF_CHECK_EQUAL(clock.next(950, 0), 1002u);
}

CAF_TEST(a write that is executed late is as old as it is) {
  CAF_CHECK_EQUAL(hybrid_clock::of(1000, 5000, 0), 1000u);
  CAF_CHECK_EQUAL(hybrid_clock::of(1000, 5000, 2000), 2001u);
  CAF_CHECK_EQUAL(hybrid_clock::of(9000, 5000, 0), 5000u);
}

CAF_TEST(exceeds the stamp that it must replace) {
  hybrid_clock clock{100};
  CAF_CHECK_EQUAL(clock.next(1000, 1000), 1001u);
  CAF_CHECK_EQUAL(clock.next(1000, 1050), 1051u);
}

CAF_TEST(a stamp of the far future is exceeded and followed by its key alone) {
  hybrid_clock clock{100};
  CAF_CHECK_EQUAL(clock.next(1000, 9000), 9001u);
  CAF_CHECK_EQUAL(hybrid_clock::of(1000, 1000, 9000), 9001u);
  CAF_CHECK_EQUAL(clock.next(1001, 0), 1001u);
}

CAF_TEST(a clock that is set back by far is followed) {
  hybrid_clock clock{100};
  CAF_CHECK_EQUAL(clock.next(9000, 0), 9000u);
  CAF_CHECK_EQUAL(clock.next(1000, 0), 1000u);
}

CAF_TEST(nothing comes after the end of time) {
  hybrid_clock clock{100};
  CAF_CHECK_EQUAL(clock.next(1000, end_of_time), end_of_time);
  CAF_CHECK_EQUAL(hybrid_clock::of(1000, 1000, end_of_time), end_of_time);
  CAF_CHECK_EQUAL(clock.next(1000, 0), 1000u);
}

CAF_TEST(stamps exceed their floors and rise under any wall clock) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    std::mt19937_64 engine{seed};
    hybrid_clock clock{1000};
    uint64_t last = 0;
    for (auto i = 0; i < 100; ++i) {
      auto now = 1000 + engine() % 100;
      auto floor = 950 + engine() % 150;
      auto stamp = clock.next(now, floor);
      if (stamp != std::max({last + 1, floor + 1, now}))
        CAF_FAIL("seed " << seed << " at step " << i);
      last = stamp;
    }
  }
}

} // namespace hybrid_clock_test
