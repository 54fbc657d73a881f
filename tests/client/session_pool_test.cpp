#define CAF_SUITE client.session_pool

#include "covey/client/router/session_pool.hpp"
#include "covey/tests/client/router_parts_fixture.hpp"

namespace session_pool_test {

using namespace covey;
using namespace covey::client;

CAF_TEST_FIXTURE_SCOPE(session_pool_tests, covey::client::test::parts_fixture)

CAF_TEST(an isolated pool dials in turn and pauses after each round) {
  pool.add({"n", 2});
  pool.dial_if_isolated();
  pool.dial_if_isolated();
  CAF_CHECK(pool.take_dials() == sessions{&node(1)});
  pool.on_failure(node(1), "refused");
  CAF_CHECK(pool.take_dials() == sessions{&node(2)});
  CAF_CHECK_EQUAL(pool.failure_text(),
                  "no connection to n:1 (refused), n:2 (no response yet)");
  pool.on_failure(node(2), "refused");
  CAF_CHECK(pool.take_dials().empty());
  clock.current_time = pool.next_due();
  pool.dial_if_isolated();
  CAF_CHECK(pool.take_dials() == sessions{&node(1)});
}

CAF_TEST(a wanted node is dialled only after its backoff) {
  connect(2);
  pool.on_failure(node(2), "connection lost");
  CAF_CHECK(pool.next_due() == router_time::max());
  pool.want(node(2));
  CAF_CHECK(pool.take_dials().empty());
  clock.current_time = pool.next_due();
  pool.want(node(2));
  CAF_CHECK(pool.take_dials() == sessions{&node(2)});
}

CAF_TEST(former members are drained or removed unless they are configured) {
  connect(3);
  pool.on_failure(node(1), "connection lost");
  pool.on_failure(node(3), "connection lost");
  CAF_CHECK(pool.set_members({}).empty());
  CAF_REQUIRE_EQUAL(pool.all().size(), 2u);
  CAF_CHECK_EQUAL(node(1).where.port, 1);
  CAF_CHECK_EQUAL(node(2).drain_reason, "the node is no longer a member");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace session_pool_test
