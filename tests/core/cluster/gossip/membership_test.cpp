// Members that gossip: what they learn of each other, and who is down.

#define CAF_SUITE core.membership

#include "covey/core/cluster/gossip/run.hpp"
#include "covey/tests/core/cluster/gossip/membership_fixture.hpp"

#include <caf/test/unit_test.hpp>

namespace membership_test {

using namespace covey::core;
using covey::core::test::small_world;
namespace test = covey::core::test;

namespace {

constexpr uint64_t year_s = 365ull * 24 * 3600;

} // namespace

CAF_TEST(nobody is suspected while all answer) {
  small_world world{5};
  world.run_for(120'000);
  for (member_index i = 0; i < 5; ++i) {
    CAF_CHECK(world.all_see(i, health::up));
    CAF_CHECK_EQUAL(world.at(i).counters().suspects, 0u);
    CAF_CHECK_EQUAL(world.at(i).counters().accusations, 0u);
  }
}

CAF_TEST(a member that an epoch adds is heard and watched like the others) {
  small_world world{3};
  world.run_for(10'000);
  world.grow(5);
  world.run_for(30'000);
  for (member_index i = 0; i < 5; ++i) {
    CAF_CHECK(world.all_see(i, health::up));
    CAF_CHECK_EQUAL(world.at(0).view().members[i].run, 100u);
    CAF_CHECK_EQUAL(world.at(i).counters().suspects, 0u);
  }
  world.kill(4);
  CAF_CHECK(world.run_until(
              [&] {
                return world.all_see(4, health::down);
              },
              30'000)
            < 30'000);
  CAF_CHECK(world.all_see(1, health::up));
}

CAF_TEST(gossip of a member that no epoch has brought yet adds nobody) {
  small_world world{3};
  world.run_for(1'000);
  gossip_message in;
  member_row row;
  row.id = test::member_ids(4)[3];
  row.run = 100;
  in.rows.push_back(row);
  world.at(0).receive(in, world.now_ms);
  CAF_CHECK_EQUAL(world.at(0).table().size(), 3u);
  CAF_CHECK_EQUAL(world.at(0).counters().refused_rows, 1u);
}

CAF_TEST(a removed member is watched and accused by nobody) {
  small_world world{3};
  world.run_for(10'000);
  world.kill(2);
  world.remove(2);
  world.run_for(20'000);
  for (member_index i : {0, 1}) {
    CAF_CHECK(world.state(i, 2) != health::down);
    CAF_CHECK_EQUAL(world.at(i).counters().accusations, 0u);
  }
  // Those left are two: one is enough to say that the other is down.
  world.kill(1);
  CAF_CHECK(world.run_until(
              [&] {
                return world.state(0, 1) == health::down;
              },
              30'000)
            < 30'000);
}

CAF_TEST(everybody learns runs and heartbeats of everybody) {
  small_world world{5};
  world.run_for(30'000);
  for (member_index i = 0; i < 5; ++i)
    for (member_index m = 0; m < 5; ++m) {
      CAF_CHECK_EQUAL(world.at(i).view().members[m].run, 100u);
      CAF_CHECK(world.at(i).table().row(m).heartbeat >= 27);
    }
}

CAF_TEST(a dead member is suspected at once and down for all within seconds) {
  small_world world{5};
  world.run_for(10'000);
  world.kill(4);
  auto suspected = world.run_until(
    [&] {
      return world.all_see(4, health::suspect);
    },
    10'000);
  CAF_CHECK(suspected >= 1500 && suspected <= 2600);
  auto down = suspected
              + world.run_until(
                [&] {
                  return world.all_see(4, health::down);
                },
                10'000);
  CAF_CHECK(down >= 4000 && down <= 5000);
  CAF_CHECK(world.at(0).view().members[4].accusers.size() >= 2);
  world.run_for(300'000);
  CAF_CHECK(world.all_see(4, health::down));
  CAF_CHECK_EQUAL(world.downs(), 4u);
}

CAF_TEST(who watches more dead members than living ones still accuses them) {
  small_world world{9};
  world.run_for(10'000);
  // Those who watch the first of them watch the others, too.
  const watch_circle circle{test::member_ids(9)};
  std::vector<member_index> dead{0};
  while (dead.size() < 4)
    dead.push_back(circle.watchers_of(dead.back()).front());
  for (auto m : dead)
    world.kill(m);
  auto all_down = [&] {
    return std::all_of(dead.begin(), dead.end(), [&](member_index m) {
      return world.all_see(m, health::down);
    });
  };
  CAF_CHECK(world.run_until(all_down, 60'000) < 30'000);
}

CAF_TEST(a rack that was cut off accuses nobody when its first line is back) {
  small_world world{9};
  world.run_for(10'000);
  world.cut_both({0, 1, 2}, {3, 4, 5, 6, 7, 8});
  world.run_for(15'000);
  world.heal();
  world.cut_both({1, 2}, {3, 4, 5, 6, 7, 8});
  world.cut_both({0}, {4, 5, 6, 7, 8});
  world.run_for(3'000);
  world.heal();
  world.run_for(10'000);
  for (member_index m : {0, 1, 2}) {
    CAF_CHECK_EQUAL(world.at(m).counters().accusations, 0u);
    CAF_CHECK_EQUAL(world.at(m).counters().downs, 0u);
  }
  for (member_index m = 0; m < 9; ++m)
    CAF_CHECK(world.all_see(m, health::up));
}

CAF_TEST(a frozen member is down too and comes back by itself) {
  small_world world{5};
  world.run_for(10'000);
  world.freeze(2);
  world.run_for(20'000);
  CAF_CHECK(world.all_see(2, health::down));
  world.freeze(2, false);
  auto back = world.run_until(
    [&] {
      return world.all_see(2, health::up);
    },
    10'000);
  CAF_CHECK(back <= 2000);
  CAF_CHECK_EQUAL(world.at(2).counters().downs, 0u);
  CAF_CHECK_EQUAL(world.at(2).counters().pauses, 1u);
  CAF_CHECK_EQUAL(world.at(2).counters().accusations, 0u);
}

CAF_TEST(a later run refutes at once) {
  small_world world{5};
  world.run_for(10'000);
  world.kill(3);
  world.run_for(10'000);
  CAF_REQUIRE(world.all_see(3, health::down));
  world.start(3, 200);
  auto back = world.run_until(
    [&] {
      return world.all_see(3, health::up);
    },
    10'000);
  CAF_CHECK(back <= 2000);
  CAF_CHECK_EQUAL(world.at(0).view().members[3].run, 200u);
  world.run_for(10'000);
  CAF_CHECK(world.all_see(3, health::up));
}

CAF_TEST(refused connections make a run that was met down in a moment) {
  small_world world{5};
  world.run_for(10'000);
  world.kill(4);
  for (member_index i = 0; i < 4; ++i)
    world.at(i).refused(4, true);
  auto down = world.run_until(
    [&] {
      return world.all_see(4, health::down);
    },
    10'000);
  CAF_CHECK(down <= 300);
}

CAF_TEST(refused connections to one that was never met are no evidence) {
  small_world world{3};
  world.kill(2);
  world.at(0).refused(2, true);
  world.at(1).refused(2, true);
  world.run_for(2'000);
  CAF_CHECK(world.all_see(2, health::up));
  world.run_for(5'000);
  CAF_CHECK(world.all_see(2, health::down));
}

CAF_TEST(a run that only one has met before it died is down for all) {
  small_world world{3};
  world.run_for(10'000);
  world.kill(2);
  world.start(0, 200);
  world.start(1, 200);
  world.at(0).connected(2, 101, world.now_ms);
  world.at(0).refused(2, true);
  auto down = world.run_until(
    [&] {
      return world.all_see(2, health::down);
    },
    60'000);
  CAF_CHECK(down <= 10'000);
  CAF_CHECK_EQUAL(world.at(1).view().members[2].run, 101u);
}

CAF_TEST(a refresh judges only the members that are watched or have changed) {
  small_world world{40};
  world.run_for(10'000);
  auto& aut = world.at(0);
  aut.refresh(world.now_ms, world.wall_us());
  CAF_CHECK_EQUAL(aut.refreshed().size(), max_watchers);
  member_index unwatched = 1;
  while (watch_circle{test::member_ids(40)}.watches(0, unwatched))
    ++unwatched;
  aut.refused(unwatched, true);
  CAF_CHECK(aut.refresh(world.now_ms, world.wall_us()));
  CAF_CHECK_EQUAL(aut.refreshed().size(), max_watchers + 1);
  CAF_CHECK(world.state(0, unwatched) == health::suspect);
  aut.connected(unwatched, 100, world.now_ms);
  CAF_CHECK(aut.refresh(world.now_ms, world.wall_us()));
  CAF_CHECK(world.state(0, unwatched) == health::up);
}

CAF_TEST(gossip creates no members) {
  small_world world{3};
  member_row stranger;
  stranger.id = initial_member_id("test", "stranger");
  stranger.run = 100;
  stranger.version = 5;
  auto reply
    = world.at(0).receive({{stranger}, {{stranger.id, 100, 1}}}, 20'000);
  CAF_CHECK(reply.empty());
  CAF_CHECK_EQUAL(world.at(0).counters().refused_rows, 1u);
  CAF_CHECK_EQUAL(world.at(0).view().members.size(), 3u);
}

CAF_TEST(a run is refused only if it is damaged whatever the clocks say) {
  small_world world{3};
  auto row = world.at(1).table().row(1);
  row.version = 9;
  row.run = max_run;
  world.at(0).receive({{row}, {}}, world.now_ms);
  CAF_CHECK_EQUAL(world.at(0).table().row(1).run, 0u);
  row.run = world.wall_us() / 1'000'000 + 100 * year_s;
  world.at(0).receive({{row}, {}}, world.now_ms);
  CAF_CHECK_EQUAL(world.at(0).table().row(1).run, row.run);
}

CAF_TEST(a gossiper that was restarted in its process is believed again) {
  small_world world{3};
  world.run_for(20'000);
  world.start(1, 100);
  world.run_for(2'000);
  auto version = world.at(1).table().row(1).version;
  CAF_CHECK(version > 20);
  world.run_for(5'000);
  CAF_CHECK(world.at(0).table().row(1).version >= version + 3);
  CAF_CHECK(world.all_see(1, health::up));
}

CAF_TEST(what members say of themselves reaches the views) {
  membership_config config;
  config.stalled_ms = 5'000;
  small_world world{3, config};
  world.own.catching_up = true;
  world.own.load = 7;
  world.own.unflushed_ms = 5'000;
  world.run_for(3'000);
  CAF_CHECK(world.at(0).view().catching_up(1));
  CAF_CHECK(!world.at(0).view().stalled(1));
  CAF_CHECK_EQUAL(world.at(0).table().row(1).load, 7u);
  world.own.catching_up = false;
  world.own.unflushed_ms = 5'001;
  world.run_for(3'000);
  CAF_CHECK(!world.at(0).view().catching_up(1));
  CAF_CHECK(world.at(0).view().stalled(1));
}

CAF_TEST(answers that nobody asked for are no round trips) {
  small_world world{3};
  world.run_for(5'000);
  world.kill(2);
  // Replays of old answers, and inventions.
  world.run_until(
    [&] {
      for (uint64_t sequence : {uint64_t{0}, uint64_t{5}, world.now_ms * 1000})
        world.at(0).answered(2, {sequence, 100, 5}, world.now_ms);
      return false;
    },
    6'000);
  CAF_CHECK(world.all_see(2, health::down));
}

CAF_TEST(who wakes up suspects nobody whatever it looks at first) {
  small_world world{5};
  world.run_for(10'000);
  world.freeze(2);
  world.run_for(20'000);
  // What came meanwhile is taken before time is.
  auto news = world.at(0).table().row(0);
  auto& woken = world.at(2);
  woken.receive({{news}, {}}, world.now_ms);
  woken.refresh(world.now_ms, world.wall_us());
  for (member_index m : {0, 1, 3, 4})
    CAF_CHECK(world.state(2, m) == health::up);
  CAF_CHECK_EQUAL(woken.counters().suspects, 0u);
  CAF_CHECK_EQUAL(woken.counters().pauses, 1u);
}

CAF_TEST(that a member catches up is known to all before its next heartbeat) {
  membership_config config;
  config.heartbeat_ms = 10'000;
  config.fanout = 4;
  small_world world{5, config};
  world.run_for(60'000);
  world.own.catching_up = true;
  world.run_for(2'000);
  for (member_index i = 0; i < 5; ++i)
    for (member_index m = 0; m < 5; ++m)
      if (i != m)
        CAF_CHECK(world.at(i).view().catching_up(m));
}

CAF_TEST(the build of a member is known at once) {
  membership_config config;
  config.heartbeat_ms = 10'000;
  small_world world{3, config};
  for (const auto* build : {"0.6.0-1a2b3c4", "0.7.0-5d6e7f8"}) {
    world.own.build = build;
    world.run_for(3'000);
    CAF_CHECK_EQUAL(world.at(0).view().members[1].build, build);
  }
}

} // namespace membership_test
