// When a node that cannot serve disconnects its Memcached clients.

#define CAF_SUITE core.outage_timer

#include "covey/core/memcached/outage_timer.hpp"

#include <caf/test/unit_test.hpp>

namespace outage_timer_test {

using covey::core::memcached::outage_timer;

namespace {

constexpr uint64_t step_us = 100'000;

struct fixture {
  /// Whether the node is out of service afterwards.
  bool run(uint64_t duration_us, bool can_serve) {
    for (auto end_us = now_us + duration_us; now_us < end_us;) {
      now_us += step_us;
      timer.check(now_us, can_serve, holds_requests);
    }
    return timer.is_out_of_service();
  }

  bool holds_requests = false;
  uint64_t now_us = 1;
  outage_timer timer{now_us};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(outage_timer_tests, fixture)

CAF_TEST(a node that has just started waits longer for the others) {
  CAF_CHECK(!run(outage_timer::start_us, false));
  CAF_CHECK(run(step_us, false));
}

CAF_TEST(only a lasting outage closes the port and its end opens it at once) {
  for (int i = 0; i < 3; ++i) {
    CAF_CHECK(!run(step_us, true));
    CAF_CHECK(!run(outage_timer::reconnection_us, false));
  }
  CAF_CHECK(run(step_us, false));
  CAF_CHECK(!run(step_us, true));
}

CAF_TEST(the port stays open for as long as it holds requests) {
  holds_requests = true;
  run(step_us, true);
  CAF_CHECK(!run(covey::core::request_hold_us, false));
  CAF_CHECK(run(step_us, false));
}

CAF_TEST(a pause neither begins nor ends an outage) {
  run(step_us, true);
  now_us += 60'000'000;
  CAF_CHECK(!run(outage_timer::reconnection_us, false));
  CAF_CHECK(run(2 * step_us, false));
  now_us += 60'000'000;
  CAF_CHECK(run(step_us, false));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace outage_timer_test
