// What happens by itself when nodes are added, and what waits for an operator.

#define CAF_SUITE core.growth

#include "covey/core/cluster/changes/default_replication.hpp"
#include "covey/core/cluster/changes/join_doubts.hpp"
#include "covey/core/cluster/changes/join_gatherer.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/tests/core/epochs.hpp"

#include <caf/test/unit_test.hpp>

namespace growth_test {

using namespace covey::core;

namespace {

struct fixture {
  /// Its members share the rack r1.
  void found(int size, uint32_t replicas,
             uint32_t version = newest_epoch_format) {
    now = test::make_epoch();
    now.members.clear();
    for (int i = 1; i <= size; ++i)
      now.members.push_back(node("n" + std::to_string(i)));
    now.keyspaces.resize(1);
    now.keyspaces[0].replication.total = replicas;
    now.version = version;
    mark_default_replications(now, {"carts"});
  }
  static member node(const std::string& name, const std::string& rack = "r1",
                     const std::string& data_centre = "dc1") {
    auto result = test::make_member(name, data_centre);
    result.rack = rack;
    return result;
  }
  void decide(const epoch_change& change) {
    auto made = make_next(now, change);
    CAF_REQUIRE_EQUAL(made.error, "");
    // Each step must survive its encoding.
    auto stored = decode_epoch(encode(made.next.value_or(now)));
    CAF_REQUIRE(stored.has_value());
    now = stored.value_or(now);
  }
  void finish() {
    decide(finish_change{now.changes.at(0).member, now.changes.at(0).since});
  }
  void admit(const member& who) {
    decide(add_member{who, {}, newest_epoch_format, true});
  }
  void join(const std::string& name) {
    admit(node(name));
    decide(start_joins{{node(name).id}});
    finish();
  }
  void add(const std::string& name, bool is_default) {
    add_keyspace x;
    x.what.name = name;
    x.what.replication.total = 1;
    x.what.has_default_replication = is_default;
    decide(x);
  }
  void grow() {
    while (is_growth_due(now)) {
      decide(grow_replication{});
      finish();
    }
  }
  uint32_t replicas(const std::string& name) const {
    return now.find_keyspace(name)->replication.total;
  }
  /// Of the only waiting member.
  std::string doubt() const {
    auto all = doubtful_joins(now);
    return all.empty() ? "" : all.begin()->second;
  }
  bool starts_by_itself() const {
    join_gatherer joins;
    joins.adopt(now, 0);
    auto is_up = [](member_index) {
      return true;
    };
    return joins.due(is_up, 0).has_value();
  }

  epoch now;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(growth_tests, fixture)

CAF_TEST(only a default replication grows and only with the third member) {
  found(1, 1);
  add("chosen", false);
  add("later", true);
  join("n2");
  CAF_CHECK(!is_growth_due(now));
  join("n3");
  grow();
  CAF_CHECK_EQUAL(replicas("carts"), 3U);
  CAF_CHECK_EQUAL(replicas("later"), 3U);
  CAF_CHECK_EQUAL(replicas("chosen"), 1U);
}

CAF_TEST(naming the present replication makes it a choice) {
  found(1, 1);
  alter_keyspace same;
  same.name = "carts";
  same.replication = now.keyspaces[0].replication;
  decide(same);
  CAF_CHECK(make_next(now, same).is_unchanged);
  join("n2");
  join("n3");
  CAF_CHECK(!is_growth_due(now));
}

CAF_TEST(a cancelled growth does not begin again) {
  found(2, 2);
  join("n3");
  decide(grow_replication{});
  decide(cancel_change{now.changes.at(0).member});
  CAF_CHECK(!is_growth_due(now));
  CAF_CHECK_EQUAL(replicas("carts"), 2U);
}

CAF_TEST(no mark is stored while a rollback is possible) {
  found(1, 1, oldest_cluster_version);
  add("later", true);
  for (const auto& ks : now.keyspaces)
    CAF_CHECK(!ks.has_default_replication);
}

CAF_TEST(a place that differs only in case waits for the operator) {
  for (const auto& who : {node("new", "R1"), node("new", "r1", "DC1")}) {
    found(3, 3);
    admit(who);
    CAF_CHECK_NOT_EQUAL(doubt().find("only in case"), std::string::npos);
    CAF_CHECK(!starts_by_itself());
    decide(hold_joins{false});
    finish();
    CAF_CHECK(holds_slots(now.members.back()));
  }
}

CAF_TEST(a new rack waits only if its share is far above the others) {
  found(3, 3);
  admit(node("new", "r2"));
  CAF_CHECK(starts_by_itself());
  found(6, 3);
  admit(node("new", "r2"));
  CAF_CHECK_NOT_EQUAL(doubt().find("largest share"), std::string::npos);
  CAF_CHECK(!starts_by_itself());
  // With more nodes, the new rack's share is divided.
  admit(node("second", "r2"));
  admit(node("third", "r2"));
  CAF_CHECK_EQUAL(doubt(), "");
}

CAF_TEST(a held node delays no other join) {
  found(3, 3);
  admit(node("odd", "R1"));
  admit(node("n4"));
  join_gatherer joins;
  joins.adopt(now, 0);
  auto batch = joins.due(
    [](member_index) {
      return true;
    },
    0);
  CAF_CHECK(batch && batch->ids == std::vector{node("n4").id});
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace growth_test
