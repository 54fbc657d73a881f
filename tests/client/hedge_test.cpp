#define CAF_SUITE client.hedge

#include "covey/client/router/hedge.hpp"
#include "covey/tests/client/router_parts_fixture.hpp"

namespace hedge_test {

using namespace covey;
using namespace covey::client;

CAF_TEST_FIXTURE_SCOPE(hedge_tests, covey::client::test::parts_fixture)

CAF_TEST(the first success of a hedged get wins and the slow node is avoided) {
  connect(2);
  hedger hedges{cx, pool, selector};
  auto& first = node(1).in_flight[1] = get(1);
  hedges.on_sent(first);
  CAF_CHECK(hedges.next_due() == cx.now() + cx.config.hedge_after);
  clock.current_time = hedges.next_due();
  hedges.hedge_due([](node_session& s, call&& copy) {
    s.queue.push_back(std::move(copy));
  });
  CAF_REQUIRE_EQUAL(node(2).queue.size(), 1u);
  auto& second = node(2).queue.front();
  CAF_CHECK(!second.done);
  CAF_CHECK(hedges.decides(second, errc::none, &node(2)));
  CAF_CHECK(second.done != nullptr);
  CAF_CHECK(!hedges.decides(first, errc::none, &node(1)));
  CAF_CHECK(node(1).is_avoided(cx.now()));
}

CAF_TEST(a hedge waits while the retry budget is empty) {
  connect(2);
  cx.retry_budget = {10, 0};
  hedger hedges{cx, pool, selector};
  hedges.on_sent(node(1).in_flight[1] = get(1));
  clock.current_time = hedges.next_due();
  hedges.hedge_due([](node_session&, call&&) {
    CAF_FAIL("the get was hedged");
  });
  CAF_CHECK(hedges.next_due() == cx.now() + cx.config.tick);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace hedge_test
