// Which slots a node gains, and whom it copies them from.

#define CAF_SUITE core.move_view

#include "covey/tests/core/cluster/rebalancing/move_view_fixture.hpp"

namespace move_view_test {

using namespace covey::core;
using fixture = covey::core::test::move_view_fixture;

CAF_TEST_FIXTURE_SCOPE(move_view_tests, fixture)

CAF_TEST(copies stay valid until their change ends) {
  CAF_CHECK(!gain_slots());
  auto gained = cluster.gained;
  CAF_CHECK(!gained.empty());
  CAF_CHECK(decide(add_keyspace{covey::core::test::make_keyspace("more", 3)}));
  CAF_CHECK(cluster.gained == gained);
  CAF_CHECK(!decide(covey::core::test::finish(cluster.view->epoch())));
  CAF_CHECK(cluster.gained.empty());
}

CAF_TEST(nothing is copied for linearizable keyspaces and caches) {
  auto add = [this](const char* name, uint32_t replicas, conflict_policy x) {
    auto ks = covey::core::test::make_keyspace(name, replicas);
    ks.policy = x;
    decide(add_keyspace{ks});
  };
  add("beside", 3, conflict_policy::linearizable);
  add("alone", 2, conflict_policy::linearizable);
  add("cache", 1, conflict_policy::cache);
  gain_slots();
  const auto& carts = *cluster.view->find_keyspace("carts");
  CAF_CHECK(cluster.copied_keyspaces
            == (decltype(cluster.copied_keyspaces){{carts.group, {carts.id}}}));
  CAF_CHECK(!cluster.gained.empty());
  for (const auto& [what, outgoing] : cluster.gained)
    CAF_REQUIRE_EQUAL(what.group, carts.group);
}

CAF_TEST(the outgoing replica is awaited unless it is down) {
  gain_slots();
  auto what = cluster.gained.begin()->first;
  auto outgoing = cluster.gained.begin()->second.value();
  auto sources = [&] {
    return cluster.sources_of(what, false).members;
  };
  CAF_CHECK(sources() == std::vector<member_index>{outgoing});
  gossip->members[outgoing].state = health::down;
  // The others may still accept writes that were planned before the change.
  CAF_CHECK(sources().empty());
  for (auto& x : gossip->members)
    x.moving.adopted = cluster.view->id().number;
  CAF_CHECK_EQUAL(sources().size(), 2u);
  gossip->members[outgoing].state = health::suspect;
  CAF_CHECK(sources().empty());
  cluster.lost_disks = {outgoing};
  CAF_CHECK_EQUAL(sources().size(), 2u);
}

CAF_TEST(a node in doubt takes no part in a replication change) {
  alter_keyspace wider;
  wider.name = "carts";
  wider.replication.emplace().total = 4;
  decide(wider);
  for (auto& x : gossip->members)
    x.moving.adopted = cluster.view->id().number;
  CAF_REQUIRE(!cluster.gained.empty());
  auto what = cluster.gained.begin()->first;
  CAF_CHECK(!cluster.sources_of(what, false).members.empty());
  CAF_CHECK(cluster.sources_of(what, true).members.empty());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace move_view_test
