// Who scales a cluster, and how: with programs that fail, and members that die
// at each step.

#define CAF_SUITE core.scaler

#include "covey/tests/core/cluster/scaling/scaled_cluster.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <random>

namespace scaler_test {

using namespace covey::core;
using namespace covey::core::test;

CAF_TEST(a cluster grows with its load and shrinks after it) {
  cluster c{3};
  c.run(2);
  CAF_CHECK_EQUAL(c.who(), 0u);
  CAF_CHECK_EQUAL(c.calls, 0u);
  c.work = 2.5;
  c.run(60);
  CAF_CHECK_EQUAL(c.up(), 5u);
  CAF_CHECK_EQUAL(c.machines.size(), 2u);
  CAF_CHECK_EQUAL(c.last.at("COVEY_RACK_NODES"), "2");
  CAF_CHECK(c.last.at("COVEY_NODES").find("n100.example:1000,") == 0);
  c.work = 0.5;
  c.run(200);
  CAF_CHECK_EQUAL(c.up(), 3u);
  CAF_CHECK_EQUAL(c.last.at("COVEY_SCALING"), "retired");
  CAF_CHECK(c.now->scales.order.what == scaling::stay);
  CAF_CHECK(c.told("adding a node completed"));
  CAF_CHECK(c.told("retiring n104 completed"));
}

CAF_TEST(nothing happens while it is paused) {
  cluster c{3};
  c.run(2);
  CAF_CHECK(c.decide(pause_scaling{true}).empty());
  CAF_CHECK(!c.decide(pause_scaling{true}).empty());
  c.work = 3;
  c.run(50);
  CAF_CHECK_EQUAL(c.calls, 0u);
  CAF_CHECK(c.decide(pause_scaling{false}).empty());
  c.run(20);
  CAF_CHECK(c.up() > 3);
}

CAF_TEST(a program that fails is called again and then given up) {
  cluster c{3};
  c.work = 3;
  c.program = [](const scaling_call&) {
    return std::string{"ended with code 1"};
  };
  c.run_until("adding a node was aborted: ended with code 1");
  CAF_CHECK_EQUAL(c.calls, quick().attempts);
  CAF_CHECK(c.told("ended with code 1, attempt 2"));
  CAF_CHECK(c.now->scales.failed);
  // Later, and ever more seldom.
  c.run(1000);
  CAF_CHECK(c.calls > quick().attempts);
  CAF_CHECK(c.calls < 300u);
}

CAF_TEST(a machine that never joins is given up) {
  cluster c{3};
  c.work = 3;
  c.program = [](const scaling_call&) {
    return std::string{};
  };
  c.run_until("no node joined");
  CAF_CHECK_EQUAL(c.calls, 1u);
}

CAF_TEST(another member goes on where the one has died that scaled) {
  cluster c{4};
  c.work = 3.5;
  // It dies as soon as the machine was asked for, and nobody knows of it.
  c.program = [&c](const scaling_call& x) {
    if (c.calls == 1) {
      c.machines.insert(x.at("COVEY_SCALING_ID"));
      c.dead[0] = true;
    }
    return std::string{};
  };
  c.run(10);
  CAF_CHECK_EQUAL(c.calls, 2u);
  CAF_CHECK(c.who() != 0);
  // The same machine.
  CAF_CHECK(c.machines.count(c.last.at("COVEY_SCALING_ID")) == 1);
}

CAF_TEST(who was told to stay is not retired) {
  cluster c{5};
  c.work = 0.3;
  while (c.now->scales.order.what != scaling::retire)
    c.step();
  auto who = c.now->scales.order.member;
  CAF_CHECK(c.decide(cancel_change{who}).empty());
  c.run(3);
  CAF_CHECK(c.told("remains a member"));
  CAF_CHECK_EQUAL(c.calls, 0u);
}

CAF_TEST(two never act whatever fails) {
  for (uint64_t seed = 0; seed < covey::test::long_cases(300); ++seed) {
    std::mt19937_64 random{seed};
    cluster c{4};
    auto one_in = [&](uint64_t n) {
      return random() % n == 0;
    };
    std::set<std::string> freed;
    // Those that take a while, by the steps that are left.
    std::map<std::string, uint64_t> booting;
    c.program = [&](const scaling_call& x) -> std::string {
      const auto& id = x.at("COVEY_SCALING_ID");
      if (one_in(4))
        return "ended with code 1";
      if (x.at("COVEY_SCALING") == "retired") {
        CAF_REQUIRE(!c.is_member(id));
        booting.erase(id);
        c.machines.insert(id);
        // Once each, unless nobody has heard that it was done.
        freed.insert(x.at("COVEY_NODE"));
        return one_in(5) ? "was lost" : "";
      }
      if (one_in(3) && c.machines.count(id) == 0) {
        booting.emplace(id, random() % 15);
        return {};
      }
      // Hung, and killed once it had done its work.
      auto result = c.start_machine(x.at("COVEY_SCALING_ID"));
      if (one_in(10))
        c.start_machine(x.at("COVEY_SCALING_ID") + "twice");
      return one_in(5) ? "took longer than 100 s, and was killed" : result;
    };
    for (int i = 0; i < 600; ++i) {
      if (i % 150 == 0)
        c.work = 1 + static_cast<double>(random() % 4);
      if (one_in(50) && c.up() > 3)
        c.dead[random() % c.dead.size()] = true;
      // Operators do things, too.
      if (one_in(80) && c.up() > 3)
        c.decide(remove_member{c.now->members[random() % c.dead.size()].id});
      if (one_in(40) && !c.now->changes.empty())
        c.decide(cancel_change{c.now->changes.front().member});
      if (one_in(100))
        c.decide(pause_scaling{!c.now->scales.paused});
      for (auto x = booting.begin(); x != booting.end();)
        if (x->second-- == 0) {
          c.start_machine(x->first);
          x = booting.erase(x);
        } else {
          ++x;
        }
      if (one_in(10))
        std::fill(c.dead.begin(), c.dead.end(), false);
      c.step();
      CAF_REQUIRE(validate(*c.now).empty());
      CAF_REQUIRE(c.up() >= 2);
    }
    std::fill(c.dead.begin(), c.dead.end(), false);
    c.decide(pause_scaling{false});
    c.program = [&](const scaling_call& x) {
      return x.at("COVEY_SCALING") == "add"
               ? c.start_machine(x.at("COVEY_SCALING_ID"))
               : std::string{};
    };
    // It comes to rest with as many as are needed.
    c.work = 1.5;
    c.run(4000);
    auto before = c.now->id;
    c.run(200);
    CAF_REQUIRE(c.now->id == before);
    CAF_REQUIRE(c.up() >= 3 && c.up() <= 5);
    for (const auto& name : freed)
      CAF_REQUIRE(!c.now->find_member(name));
  }
}

} // namespace scaler_test
