// Who may accuse a member, when that makes it down, and what refutes it.

#define CAF_SUITE core.accusations

#include "covey/tests/core/cluster/gossip/membership_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <set>

namespace accusations_test {

using namespace covey::core;
using covey::core::test::small_world;
namespace test = covey::core::test;

namespace {

/// A row that accuses `who` in its run.
member_row accuser_row(small_world& world, member_index accuser,
                       member_index who, uint64_t heartbeat) {
  auto row = world.at(accuser).table().row(accuser);
  row.version += 1;
  row.accuses = {{world.at(accuser).table().row(who).id, 100, heartbeat}};
  return row;
}

} // namespace

CAF_TEST(a freeze of three seconds accuses nobody) {
  for (uint64_t phase = 0; phase < 1000; phase += 50) {
    small_world world{5};
    world.run_for(10'000 + phase);
    world.freeze(1);
    world.run_for(3'000);
    world.freeze(1, false);
    world.run_for(10'000);
    CAF_CHECK_EQUAL(world.downs(), 0u);
    for (member_index i = 0; i < 5; ++i)
      CAF_CHECK_EQUAL(world.at(i).counters().accusations, 0u);
  }
}

CAF_TEST(one accuser makes a suspect and never a down) {
  small_world world{5};
  world.run_for(10'000);
  world.at(0).refused(4, true);
  world.cut(0, 4);
  world.cut(4, 0);
  world.run_for(10'000);
  CAF_CHECK_EQUAL(world.at(0).counters().accusations, 1u);
  CAF_CHECK(world.at(4).counters().refutations >= 1);
  // It lives, and has shown it; who cannot reach it goes on to avoid it.
  for (member_index i = 1; i < 4; ++i) {
    // Each of the two was suspect once, unless a later heartbeat came first.
    CAF_CHECK_GREATER_OR_EQUAL(world.at(i).counters().suspects, 1U);
    CAF_CHECK_LESS_OR_EQUAL(world.at(i).counters().suspects, 2U);
    CAF_CHECK(world.state(i, 4) == health::up);
  }
  CAF_CHECK(world.state(0, 4) == health::suspect);
  world.run_for(300'000);
  CAF_CHECK_EQUAL(world.downs(), 0u);
  CAF_CHECK_EQUAL(world.at(0).counters().accusations, 1u);
}

CAF_TEST(two accusers of different runs make no down) {
  small_world world{5};
  world.run_for(5'000);
  auto first = accuser_row(world, 0, 4, 1000);
  auto second = accuser_row(world, 1, 4, 1000);
  second.accuses[0].run = 99;
  world.at(2).receive({{first, second}, {}}, world.now_ms);
  world.at(2).refresh(world.now_ms, world.wall_us());
  CAF_CHECK(world.state(2, 4) == health::suspect);
  second.version += 1;
  second.accuses[0].run = 100;
  world.at(2).receive({{second}, {}}, world.now_ms);
  world.at(2).refresh(world.now_ms, world.wall_us());
  CAF_CHECK(world.state(2, 4) == health::down);
  CAF_CHECK((world.at(2).view().members[4].accusers
             == std::vector<member_index>{0, 1}));
}

CAF_TEST(who is down stays so while one accusation holds) {
  small_world world{5};
  world.run_for(5'000);
  auto first = accuser_row(world, 0, 4, 1'000'000);
  auto second = accuser_row(world, 1, 4, 1'000'000);
  auto& observer = world.at(2);
  auto state_after = [&](const member_row& row) {
    observer.receive({{row}, {}}, world.now_ms);
    observer.refresh(world.now_ms, world.wall_us());
    return world.state(2, 4);
  };
  CAF_CHECK(state_after(first) == health::suspect);
  CAF_CHECK(state_after(second) == health::down);
  first.version += 1;
  first.accuses.clear();
  CAF_CHECK(state_after(first) == health::down);
  second.version += 1;
  second.accuses.clear();
  CAF_CHECK(state_after(second) == health::up);
}

CAF_TEST(only watchers of a member accuse it) {
  small_world world{12};
  world.run_for(10'000);
  watch_circle circle{test::member_ids(12)};
  gossip_message in;
  size_t strangers = 0;
  for (member_index i = 0; i < 12; ++i)
    if (i != 2 && i != 4 && !circle.watches(i, 4)) {
      in.rows.push_back(accuser_row(world, i, 4, 1'000'000));
      ++strangers;
    }
  CAF_REQUIRE(strangers >= 2);
  world.at(2).receive(in, world.now_ms);
  world.at(2).refresh(world.now_ms, world.wall_us());
  CAF_CHECK(world.state(2, 4) == health::up);
}

CAF_TEST(the minority of a large cluster accuses nobody for long) {
  small_world world{20};
  world.run_for(10'000);
  // One and most of those that it watches, and all others.
  watch_circle circle{test::member_ids(20)};
  auto watched = circle.watched_by(0);
  std::set<member_index> minority{watched.begin(), watched.end() - 1};
  minority.insert(0);
  for (member_index i = 0; i < 20; ++i)
    for (member_index j = 0; j < 20; ++j)
      if (minority.count(i) != minority.count(j))
        world.cut(i, j);
  world.run_for(20'000);
  for (auto i : minority) {
    CAF_CHECK(world.at(i).table().row(i).accuses.empty());
    for (member_index m = 0; m < 20; ++m)
      CAF_CHECK(world.state(i, m) != health::down);
  }
}

CAF_TEST(accusations that are not renewed expire) {
  small_world world{5};
  world.run_for(5'000);
  auto first = accuser_row(world, 0, 4, 1'000'000);
  auto second = accuser_row(world, 1, 4, 1'000'000);
  auto& observer = world.at(2);
  observer.receive({{first, second}, {}}, world.now_ms);
  observer.refresh(world.now_ms + 119'000, world.wall_us());
  CAF_CHECK(world.state(2, 4) == health::down);
  observer.refresh(world.now_ms + 121'000, world.wall_us());
  CAF_CHECK(world.state(2, 4) != health::down);
}

CAF_TEST(a later heartbeat than accused refutes for whoever learns it) {
  small_world world{5};
  world.run_for(5'000);
  auto& observer = world.at(2);
  auto subject = observer.table().row(4);
  auto first = accuser_row(world, 0, 4, subject.heartbeat + 5);
  auto second = accuser_row(world, 1, 4, subject.heartbeat + 5);
  observer.receive({{first, second}, {}}, world.now_ms);
  auto state_at = [&](uint64_t heartbeat) {
    subject.heartbeat = heartbeat;
    ++subject.version;
    observer.receive({{subject}, {}}, world.now_ms);
    observer.refresh(world.now_ms, world.wall_us());
    return world.state(2, 4);
  };
  auto accused = first.accuses[0].heartbeat;
  CAF_CHECK(state_at(accused) == health::down);
  CAF_CHECK(state_at(accused + 1) == health::up);
}

CAF_TEST(who joins and is lost counts for no majority) {
  failure_detector watching{{}, {1, 2, 3}, 0};
  for (uint64_t now = 0; now < 10'000; now += 500)
    for (const auto& x : watching.probes(now))
      if (x.to == 1)
        watching.answered(x.to, {x.what.sequence, 1, 1}, now);
  CAF_CHECK(!watching.reaches_most(0, 10'000));
  watching.count_only({true, true, true, false});
  CAF_CHECK(watching.reaches_most(0, 10'000));
}

CAF_TEST(who did not run convicts nobody of the silence meanwhile) {
  failure_detector watching{{}, {1, 2}, 0};
  uint64_t now = 0;
  for (; now < 10'000; now += 500) {
    CAF_CHECK(!watching.awake(now));
    for (const auto& x : watching.probes(now))
      watching.answered(x.to, {x.what.sequence, 1, 1}, now);
  }
  CAF_CHECK(watching.reaches_most(0, now));
  now += 20'000;
  CAF_CHECK(watching.convicts(1, now));
  CAF_CHECK(watching.awake(now));
  CAF_CHECK(!watching.convicts(1, now));
  CAF_CHECK(!watching.suspects(1, now));
  CAF_CHECK(!watching.reaches_most(0, now));
  // What stays silent from here on is convicted in the usual time.
  for (auto end = now + 6'000; now < end; now += 500)
    watching.awake(now);
  CAF_CHECK(watching.convicts(1, now));
}

CAF_TEST(the accused shows a later heartbeat than was accused) {
  small_world world{5};
  world.run_for(5'000);
  auto row = accuser_row(world, 0, 4, 500);
  world.at(4).receive({{row}, {}}, world.now_ms);
  CAF_CHECK_EQUAL(world.at(4).counters().refutations, 1u);
  CAF_CHECK(world.at(4).table().row(4).heartbeat > 500);
  world.run_for(2'000);
  CAF_CHECK(world.all_see(4, health::up));
}

CAF_TEST(the minority of a cut cluster accuses nobody) {
  small_world world{5};
  world.run_for(10'000);
  for (member_index minority : {0, 1})
    for (member_index rest : {2, 3, 4}) {
      world.cut(minority, rest);
      world.cut(rest, minority);
    }
  world.run_for(30'000);
  for (member_index minority : {0, 1}) {
    CAF_CHECK_EQUAL(world.at(minority).counters().accusations, 0u);
    CAF_CHECK_EQUAL(world.at(minority).counters().downs, 0u);
    CAF_CHECK(world.state(minority, 3) == health::suspect);
  }
  for (member_index rest : {2, 3, 4}) {
    CAF_CHECK(world.state(rest, 0) == health::down);
    CAF_CHECK(world.state(rest, 1) == health::down);
  }
  world.heal();
  world.run_for(3'000);
  for (member_index i = 0; i < 5; ++i)
    CAF_CHECK(world.all_see(i, health::up));
}

CAF_TEST(one that nobody answers does not down the healthy ones) {
  small_world world{7};
  world.run_for(10'000);
  // It hears nobody, and all hear it.
  for (member_index i = 1; i < 7; ++i)
    world.cut(i, 0);
  world.run_for(60'000);
  for (member_index m = 1; m < 7; ++m)
    for (member_index i = 1; i < 7; ++i)
      CAF_CHECK(world.state(i, m) == health::up);
}

CAF_TEST(of two members the other one suffices) {
  small_world world{2};
  world.run_for(10'000);
  world.kill(1);
  world.run_for(6'000);
  CAF_CHECK(world.state(0, 1) == health::down);
}

CAF_TEST(of three members the last one accuses nobody) {
  small_world world{3};
  world.run_for(10'000);
  world.kill(1);
  world.kill(2);
  world.run_for(30'000);
  CAF_CHECK_EQUAL(world.downs(), 0u);
  CAF_CHECK(world.state(0, 1) == health::suspect);
}

CAF_TEST(who accuses twice in one row is one accuser) {
  small_world world{5};
  world.run_for(5'000);
  auto row = accuser_row(world, 0, 4, 1'000);
  row.accuses.push_back(row.accuses.front());
  row.accuses.back().heartbeat += 1;
  world.at(2).receive({{row}, {}}, world.now_ms);
  world.at(2).refresh(world.now_ms, world.wall_us());
  CAF_CHECK(world.state(2, 4) == health::suspect);
  CAF_CHECK(
    (world.at(2).view().members[4].accusers == std::vector<member_index>{0}));
}

} // namespace accusations_test
