// When the client router leaves its data centre.

#define CAF_SUITE client.router_failover

#include "covey/client/router/distances.hpp"
#include "covey/tests/client/slot_fixture.hpp"

namespace router_failover_test {

using namespace covey;
using namespace covey::client;
using std::chrono::milliseconds;

namespace {

/// n2 is in data centre b, the others are in a.
struct fixture : covey::client::test::slot_fixture {
  fixture() {
    tell_members(3, 2, 1, true);
  }
  void begin_at_n1(failover_policy policy, const std::string& own) {
    auto config = many_at_once();
    config.data_centre = own;
    config.failover = policy;
    start(1, config);
  }
  void put_once(milliseconds timeout = milliseconds{1000}) {
    submit(put_at({2, 3}), timeout);
    sched.run();
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(router_failover_tests, fixture)

CAF_TEST(the first request waits for a node of the own data centre) {
  begin_at_n1(failover_policy::when_gone, "b");
  put_once();
  CAF_CHECK_EQUAL(w->puts.size(), 1u);
  CAF_CHECK_EQUAL(last_put(), 2u);
  answer_put_at(0);
  CAF_REQUIRE(outcomes[0]);
  CAF_CHECK_EQUAL(outcomes[0]->data_centre, "b");
}

CAF_TEST(another data centre is asked while the own one is gone) {
  w->refused = {2};
  begin_at_n1(failover_policy::when_gone, "b");
  put_once();
  CAF_CHECK_EQUAL(last_put(), 1u);
  answer_put_at(0);
  CAF_REQUIRE(outcomes[0]);
  CAF_CHECK_EQUAL(outcomes[0]->data_centre, "a");
  w->refused.clear();
  pass(milliseconds{2100});
  put_once();
  CAF_CHECK_EQUAL(last_put(), 2u);
}

CAF_TEST(who never leaves his data centre waits for it) {
  w->refused = {2};
  begin_at_n1(failover_policy::never, "b");
  put_once(milliseconds{300});
  pass(milliseconds{400});
  CAF_CHECK(w->puts.empty());
  CAF_REQUIRE(outcomes[0]);
  CAF_CHECK(outcomes[0]->code == errc::unavailable);
  CAF_CHECK(outcomes[0]->text.find("n:1 (is in data centre a)")
            != std::string::npos);
  CAF_CHECK(outcomes[0]->text.find("n:2 (connection refused)")
            != std::string::npos);
  w->refused.clear();
  put_once(milliseconds{5000});
  pass(milliseconds{2100});
  CAF_REQUIRE_EQUAL(w->puts.size(), 1u);
  CAF_CHECK_EQUAL(last_put(), 2u);
}

CAF_TEST(a data centre that nobody is in costs no search without end) {
  begin_at_n1(failover_policy::never, "c");
  put_once(milliseconds{300});
  pass(milliseconds{10'000});
  CAF_REQUIRE(outcomes[0]);
  CAF_CHECK(outcomes[0]->code == errc::unavailable);
  CAF_CHECK(w->puts.empty());
  CAF_CHECK_EQUAL(w->dials.size(), 1u);
}

CAF_TEST(the data centre with the shortest round trip is asked) {
  w->far = {{1, milliseconds{100}}, {3, milliseconds{100}}};
  begin_at_n1(failover_policy::nearest, "");
  pass(milliseconds{300});
  submit(put_at({1, 2}));
  sched.run();
  CAF_CHECK_EQUAL(last_put(), 2u);
  w->refused = {2};
  kill_node(2);
  submit(put_at({1, 2}));
  sched.run();
  CAF_CHECK_EQUAL(last_put(), 1u);
}

CAF_TEST(the nearest changes if another is nearer by a quarter) {
  using us = distances::duration;
  distances x;
  CAF_CHECK(x.nearest().empty());
  x.measured("a", us{1000});
  x.choose({"a"});
  CAF_CHECK_EQUAL(x.nearest(), "a");
  x.measured("b", us{800});
  x.choose({"a", "b"});
  CAF_CHECK_EQUAL(x.nearest(), "a");
  x.measured("b", us{200});
  x.choose({"a", "b"});
  CAF_CHECK_EQUAL(x.nearest(), "b");
  x.choose({"a"});
  CAF_CHECK_EQUAL(x.nearest(), "a");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace router_failover_test
