// Retiring nodes that are the pods of a StatefulSet.

#define CAF_SUITE core.scaling_pods

#include "covey/tests/core/cluster/scaling/scaled_cluster.hpp"

namespace scaling_pods_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

/// One rack of idle pods, the last of which runs the autoscaler.
void make_pods(cluster& c) {
  size_t ordinal = 0;
  for (auto& m : c.now->members) {
    m.name = "covey-r1-" + std::to_string(ordinal++);
    m.rack = "r1";
  }
  CAF_REQUIRE_EQUAL(c.decide(name_scaler{c.now->members.back().id, {}}), "");
  c.work = 0.1;
}

} // namespace

CAF_TEST(the last pod hands over the autoscaler and is retired first) {
  cluster c{4};
  make_pods(c);
  c.run_until("retiring covey-r1-3 completed");
  CAF_REQUIRE_EQUAL(c.calls, 1u);
  CAF_CHECK_EQUAL(c.last.at("COVEY_MEMBERS"),
                  "covey-r1-0,covey-r1-1,covey-r1-2");
}

CAF_TEST(no pod is retired if only the last one can run the autoscaler) {
  cluster c{4};
  make_pods(c);
  auto load = c.loads();
  for (auto& x : load)
    x.may_scale = x.who == 3;
  CAF_CHECK(advise(*c.now, load, {}).what == scaling::stay);
}

} // namespace scaling_pods_test
