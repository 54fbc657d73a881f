#define CAF_SUITE client.node_selector

#include "covey/client/router/node_selector.hpp"
#include "covey/tests/client/router_parts_fixture.hpp"

namespace node_selector_test {

using namespace covey;
using namespace covey::client;

CAF_TEST_FIXTURE_SCOPE(node_selector_tests, covey::client::test::parts_fixture)

CAF_TEST(only a newer epoch is adopted) {
  selector.learn(node(1), welcome_of(2, 5));
  selector.learn(node(1), welcome_of(3, 4));
  CAF_CHECK_EQUAL(selector.epoch_id().number, 5u);
  CAF_CHECK_EQUAL(pool.all().size(), 2u);
  CAF_CHECK(!selector.expects_other_node(node(2), "n2"));
  CAF_CHECK(selector.expects_other_node(node(2), "n3"));
}

CAF_TEST(a remote node beats an avoided one and that beats a tried one) {
  connect(3);
  cx.local_data_centre = "a";
  auto c = get();
  c.tried = {node(1).id};
  CAF_CHECK(selector.choose(c) == &node(2));
  node(2).avoid_until = cx.now() + ms{1};
  CAF_CHECK(selector.choose(c) == &node(3));
  c.tried.push_back(node(3).id);
  CAF_CHECK(selector.choose(c) == &node(2));
}

CAF_TEST(a call waits for the first dial in its own data centre) {
  connect(3);
  cx.local_data_centre = "b";
  node(3).phase = session_phase::down;
  CAF_CHECK(selector.choose(get()) == nullptr);
  CAF_CHECK(pool.take_dials() == sessions{&node(3)});
  pool.on_failure(node(3), "refused");
  CAF_CHECK(selector.choose(get()) != nullptr);
}

CAF_TEST(one node of each data centre is probed in each period) {
  connect(3);
  CAF_CHECK(selector.due_probes().empty());
  cx.config.failover = failover_policy::nearest;
  CAF_CHECK(selector.due_probes() == (sessions{&node(2), &node(3)}));
  CAF_CHECK(selector.due_probes().empty());
  clock.current_time += cx.config.measure_every;
  CAF_CHECK_EQUAL(selector.due_probes().size(), 2u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace node_selector_test
