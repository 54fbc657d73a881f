#define CAF_SUITE client.call_scheduler

#include "covey/client/router/call_scheduler.hpp"
#include "covey/tests/client/router_parts_fixture.hpp"

namespace call_scheduler_test {

using namespace covey;
using namespace covey::client;

CAF_TEST_FIXTURE_SCOPE(call_scheduler_tests, covey::client::test::parts_fixture)

CAF_TEST(the queue is limited and an expired call frees its place) {
  cx.config.max_waiting = 1;
  call_scheduler calls{cx, pool, selector};
  auto first = get();
  CAF_REQUIRE(calls.admit(first));
  calls.route(std::move(first));
  auto second = get();
  CAF_CHECK(!calls.admit(second));
  clock.current_time = calls.next_due();
  calls.expire_and_hedge();
  CAF_CHECK(outcomes == (std::vector{errc::overloaded, errc::unavailable}));
  CAF_CHECK(calls.next_due() == router_time::max());
  auto third = get();
  CAF_CHECK(calls.admit(third));
}

CAF_TEST(a refused login frees the places of the waiting calls) {
  cx.config.max_waiting = 1;
  call_scheduler calls{cx, pool, selector};
  auto first = get();
  CAF_REQUIRE(calls.admit(first));
  calls.route(std::move(first));
  calls.fail_waiting(errc::permission_denied, "wrong password");
  auto second = get();
  CAF_CHECK(calls.admit(second));
  CAF_CHECK(outcomes == std::vector{errc::permission_denied});
}

CAF_TEST(a retry on the only node waits for its backoff) {
  connect(1);
  call_scheduler calls{cx, pool, selector};
  calls.settle(get(1), {errc::behind}, node(1));
  calls.retry_due();
  CAF_CHECK(node(1).queue.empty());
  clock.current_time = calls.next_due();
  calls.retry_due();
  calls.release(node(1), [&](call&& c) {
    CAF_CHECK(outcomes.empty());
    calls.settle(std::move(c), {errc::behind}, node(1));
  });
  CAF_CHECK(outcomes == std::vector{errc::behind});
}

CAF_TEST(ten admitted calls pay for one retry) {
  connect(2);
  cx.retry_budget = {10, 1};
  call_scheduler calls{cx, pool, selector};
  calls.settle(get(1), {errc::unavailable}, node(1));
  calls.settle(get(1), {errc::unavailable}, node(1));
  CAF_CHECK_EQUAL(outcomes.size(), 1u);
  for (int i = 0; i < 10; ++i) {
    auto c = get();
    CAF_CHECK(calls.admit(c));
  }
  calls.settle(get(1), {errc::unavailable}, node(1));
  CAF_CHECK_EQUAL(node(2).queue.size(), 2u);
}

CAF_TEST(closing ends queued and sent and coalesced calls) {
  connect(1);
  call_scheduler calls{cx, pool, selector};
  calls.route(get());
  calls.settle(get(1), {errc::behind}, node(1));
  (node(1).in_flight[1] = get()).joined.push_back(get());
  calls.close();
  CAF_CHECK(outcomes == std::vector<errc>(4, errc::shutting_down));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace call_scheduler_test
