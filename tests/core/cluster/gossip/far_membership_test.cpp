// Members in several data centres, and in networks that fall apart.

#define CAF_SUITE core.far_membership

#include "covey/tests/core/cluster/gossip/membership_fixture.hpp"

#include <caf/test/unit_test.hpp>

namespace far_membership_test {

using namespace covey::core;
using covey::core::test::small_world;

namespace {

/// Two members in each of three.
const std::vector<std::string> three{"a", "a", "b", "b", "c", "c"};

} // namespace

CAF_TEST(a line between two data centres that is cut makes nobody down) {
  small_world world{6};
  world.place(three);
  world.run_for(10'000);
  world.cut_both({0, 1}, {2, 3});
  world.run_for(60'000);
  CAF_CHECK_EQUAL(world.downs(), 0u);
  CAF_CHECK(world.state(0, 2) == health::suspect);
  CAF_CHECK(world.state(3, 1) == health::suspect);
  // Those who hear a member go by that.
  for (member_index m : {0, 1, 2, 3}) {
    CAF_CHECK(world.state(m ^ 1, m) == health::up);
    CAF_CHECK(world.state(4, m) == health::up);
  }
  world.heal();
  world.run_for(3'000);
  for (member_index m = 0; m < 6; ++m)
    CAF_CHECK(world.all_see(m, health::up));
}

CAF_TEST(a data centre that is cut off is down for the others until it is back) {
  small_world world{6};
  world.place(three);
  world.run_for(10'000);
  world.cut_both({0, 1, 2, 3}, {4, 5});
  world.run_for(60'000);
  for (member_index m : {4, 5}) {
    for (member_index i : {0, 1, 2, 3})
      CAF_CHECK(world.state(i, m) == health::down);
    CAF_CHECK(world.state(m ^ 1, m) == health::up);
    CAF_CHECK(world.state(m, 0) == health::suspect);
  }
  CAF_CHECK_EQUAL(world.downs(), 8u);
  world.heal();
  world.run_for(3'000);
  for (member_index m = 0; m < 6; ++m)
    CAF_CHECK(world.all_see(m, health::up));
  CAF_CHECK_EQUAL(world.downs(), 8u);
}

CAF_TEST(a dead member is down within seconds wherever its watchers are) {
  small_world world{6};
  world.place(three);
  world.run_for(10'000);
  world.kill(3);
  auto down = world.run_until(
    [&] {
      return world.all_see(3, health::down);
    },
    10'000);
  CAF_CHECK(down <= 5'500);
}

CAF_TEST(of two data centres the one that is left sees the other as down) {
  small_world world{5};
  world.place({"a", "a", "a", "b", "b"});
  world.run_for(10'000);
  world.kill(3);
  world.kill(4);
  world.run_for(10'000);
  CAF_CHECK(world.all_see(3, health::down));
  CAF_CHECK(world.all_see(4, health::down));
}

CAF_TEST(
  who comes back from a minority accuses nobody whom it has yet to meet) {
  small_world world{5};
  world.run_for(10'000);
  world.cut_both({0, 1, 2}, {3, 4});
  world.run_for(20'000);
  CAF_CHECK_EQUAL(world.downs(), 6u);
  world.heal();
  // Links come back one after the other.
  world.cut_both({2}, {3, 4});
  world.run_for(2'500);
  world.heal();
  world.run_for(10'000);
  CAF_CHECK_EQUAL(world.downs(), 6u);
}

} // namespace far_membership_test
