// Orders that do not go well: machines that are left, nodes that die, and
// operators who want something else.

#define CAF_SUITE core.scaling_orders

#include "covey/core/cluster/changes/epoch_difference.hpp"
#include "covey/core/cluster/ring/member_address.hpp"
#include "covey/tests/core/cluster/scaling/scaled_cluster.hpp"

namespace scaling_orders_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

/// A cluster with too much to do, whose program starts machines that never
/// join, and what it was called for.
struct barren : cluster {
  barren() : cluster(3) {
    work = 3;
    program = [this](const scaling_call& x) {
      auto adds = x.at("COVEY_SCALING") == "add";
      (adds ? asked : freed).push_back(x.at("COVEY_SCALING_ID"));
      asked_s.push_back(t);
      return std::string{};
    };
  }
  std::vector<std::string> asked;
  std::vector<std::string> freed;
  std::vector<uint64_t> asked_s;
};

void run_until_order(cluster& c, scaling what) {
  for (int i = 0; i < 200 && c.now->scales.order.what != what; ++i)
    c.step();
  CAF_REQUIRE(c.now->scales.order.what == what);
}

} // namespace

CAF_TEST(a machine whose node never joins is freed and the next one waits) {
  barren c;
  c.run(3'000);
  CAF_REQUIRE(c.asked.size() > 3);
  CAF_CHECK(c.freed == c.asked || c.freed.size() + 1 == c.asked.size());
  for (size_t i = 0; i < c.freed.size(); ++i)
    CAF_CHECK_EQUAL(c.freed[i], c.asked[i]);
  // Each was asked for, then freed.
  for (size_t i = 4; i < c.asked_s.size(); i += 2)
    CAF_CHECK(c.asked_s[i] - c.asked_s[i - 2]
              > c.asked_s[i - 2] - c.asked_s[i - 4]);
  CAF_CHECK(c.warnings > 0);
}

CAF_TEST(a machine that cannot be freed is named) {
  barren c;
  c.program = [](const scaling_call&) {
    return std::string{"ended with code 1"};
  };
  c.run(100);
  CAF_CHECK(
    c.told("is left allocated; release it manually: ended with code 1"));
  CAF_CHECK(c.told("requested as " + c.last.at("COVEY_SCALING_ID")));
}

CAF_TEST(who watches hears which machine is left) {
  auto before = *cluster{4}.now;
  auto& leaver = before.members.back();
  before.scales.order.what = scaling::retire;
  before.scales.order.member = leaver.id;
  before.scales.order.since.number = 1;
  auto after = before;
  after.members.back().state = member_state::removed;
  after.scales.order = {};
  CAF_CHECK_EQUAL(scaling_difference(before, after),
                  "retiring member " + leaver.name + " completed");
  after.scales.failed = true;
  auto text = scaling_difference(before, after);
  CAF_CHECK(text.find(address_of(leaver)) != std::string::npos);
  CAF_CHECK(text.find("release it manually") != std::string::npos);
}

CAF_TEST(a node that was told not to join has its machine freed) {
  cluster c{3};
  c.work = 3;
  run_until_order(c, scaling::add);
  while (c.now->members.size() == 3)
    c.step();
  auto who = c.now->members.back();
  auto id = c.last.at("COVEY_SCALING_ID");
  CAF_REQUIRE(c.decide(cancel_change{who.id}).empty());
  c.run(5);
  CAF_CHECK_EQUAL(c.last.at("COVEY_SCALING"), "retired");
  CAF_CHECK_EQUAL(c.last.at("COVEY_SCALING_ID"), id);
  CAF_CHECK_EQUAL(c.last.at("COVEY_NODE"), who.name);
  CAF_CHECK(c.now->scales.order.what == scaling::stay);
  CAF_CHECK(c.told(who.name + " was lost, or its join was cancelled"));
}

CAF_TEST(a node that dies while it joins is given up in time) {
  cluster c{3};
  c.work = 3;
  c.program = [&c](const scaling_call& x) {
    auto result = x.at("COVEY_SCALING") == "add"
                    ? c.start_machine(x.at("COVEY_SCALING_ID"))
                    : std::string{};
    c.dead.back() = c.dead.size() == 4;
    c.slots_move = 1'000'000;
    return result;
  };
  run_until_order(c, scaling::add);
  c.run(4);
  CAF_CHECK(c.scalers[0].why().find("n103 went down while joining: start it")
            == 0);
  c.run(12);
  CAF_CHECK(c.told("n103 is being removed"));
  CAF_CHECK_EQUAL(c.last.at("COVEY_NODE"), "n103");
  CAF_CHECK(c.now->changes.empty());
  // The next one joins.
  c.program = [&c](const scaling_call& x) {
    c.slots_move = 0;
    return c.start_machine(x.at("COVEY_SCALING_ID"));
  };
  c.run(100);
  CAF_CHECK(c.up() > 3);
}

CAF_TEST(a node that joins late stays whoever scales the cluster then) {
  barren c;
  run_until_order(c, scaling::add);
  while (c.asked.empty())
    c.step();
  // Nobody who has seen the order given is there any more, and the number of
  // members is as before.
  CAF_REQUIRE(c.decide(pause_scaling{true}).empty());
  CAF_REQUIRE(c.decide(add_member{cluster::node(3)}).empty());
  while (!c.now->changes.empty())
    c.decide(finish(*c.now));
  c.decide(remove_member{c.now->members[0].id});
  while (!c.now->changes.empty())
    c.decide(finish(*c.now));
  c.scalers.assign(4, scaler{quick()});
  c.dead.assign(4, false);
  c.run(20);
  CAF_CHECK(c.freed.empty());
  CAF_CHECK(c.now->scales.order.what == scaling::stay);
}

CAF_TEST(what is under way goes on while it is paused) {
  cluster c{5};
  c.work = 0.3;
  run_until_order(c, scaling::retire);
  CAF_CHECK(c.decide(pause_scaling{true}).empty());
  c.run(10);
  CAF_CHECK_EQUAL(c.calls, 1u);
  CAF_CHECK_EQUAL(c.last.at("COVEY_NODE"), "n104");
  CAF_CHECK(c.now->scales.order.what == scaling::stay);
  c.run(100);
  CAF_CHECK_EQUAL(c.up(), 4u);

  barren other;
  run_until_order(other, scaling::add);
  CAF_CHECK(other.decide(pause_scaling{true}).empty());
  other.run(100);
  CAF_CHECK_EQUAL(other.freed.size(), 1u);
  CAF_CHECK(other.asked.size() <= 1);
}

CAF_TEST(nobody is done without as long as a machine is to be freed) {
  auto end = [](cluster& c) {
    return c.decide(name_scaler{{}, c.now->scales.who});
  };
  cluster c{5};
  c.work = 0.3;
  run_until_order(c, scaling::retire);
  CAF_CHECK(end(c).find("covey cancel n104") != std::string::npos);
  while (!c.now->changes.empty())
    c.step();
  CAF_CHECK(end(c).find("the machine of n104 must be released first") == 0);
  while (c.now->scales.order.what != scaling::stay)
    c.step();
  CAF_CHECK_EQUAL(c.calls, 1u);
  CAF_CHECK_EQUAL(end(c), "");

  barren other;
  run_until_order(other, scaling::add);
  CAF_CHECK(end(other).find("a node is being added") == 0);
  CAF_CHECK(other.decide(pause_scaling{true}).empty());
  CAF_CHECK(end(other).find("did not join") != std::string::npos);
  other.run(10);
  CAF_CHECK_EQUAL(end(other), "");
}

CAF_TEST(nobody is named again once an operator has ended it) {
  cluster c{3};
  c.work = 3;
  c.run(2);
  CAF_REQUIRE(c.decide(pause_scaling{true}).empty());
  c.run(1);
  CAF_REQUIRE(c.decide(name_scaler{{}, c.now->scales.who}).empty());
  c.run(200);
  CAF_CHECK(!c.now->scales.who);
  CAF_CHECK_EQUAL(c.calls, 0u);
  CAF_CHECK(c.scalers[1].why().find("stopped by an operator") == 0);
  // A node that was started anew.
  c.scalers[1] = scaler{quick()};
  c.run(2);
  CAF_CHECK_EQUAL(c.who(), 1u);
}

CAF_TEST(a retired machine that is left is named) {
  cluster c{5};
  c.work = 0.3;
  c.program = [](const scaling_call&) {
    return std::string{"ended with code 1"};
  };
  run_until_order(c, scaling::retire);
  c.run(50);
  CAF_CHECK(
    c.told("retiring n104 was aborted: ended with code 1; its machine, "
           "n104.example:1004, is left allocated; release it manually"));
}

CAF_TEST(nodes of one go follow each other without rest) {
  auto policy = quick();
  policy.goals.step = 3;
  policy.goals.least_nodes = 6;
  policy.patience.rest_s = 10'000;
  for (auto gathers_joins : {false, true}) {
    cluster c{3, policy};
    c.gathers_joins = gathers_joins;
    c.run(40);
    CAF_CHECK_EQUAL(c.up(), 6u);
    CAF_CHECK_EQUAL(c.machines.size(), 3u);
    CAF_CHECK(!gathers_joins || c.batches == std::vector<size_t>{3});
  }
}

CAF_TEST(the first nodes of a step join although the next cannot be added) {
  auto policy = quick();
  policy.goals.step = 3;
  policy.goals.least_nodes = 6;
  cluster c{3, policy};
  c.program = [&](const scaling_call& x) {
    return c.machines.size() < 2 ? c.start_machine(x.at("COVEY_SCALING_ID"))
                                 : std::string{"failed"};
  };
  c.run(40);
  CAF_CHECK_EQUAL(c.up(), 5u);
  CAF_CHECK(c.batches == std::vector<size_t>{2});
}

} // namespace scaling_orders_test
