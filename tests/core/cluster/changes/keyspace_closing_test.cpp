// The epochs that empty or remove a linearizable keyspace.

#define CAF_SUITE core.keyspace_closing

#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/tests/core/epochs.hpp"

#include <caf/test/unit_test.hpp>

namespace keyspace_closing_test {

using namespace covey::core;

namespace {

struct fixture {
  fixture() {
    now.id = {1, 1};
    now.cluster = "test";
    now.members.push_back(test::make_member("n1"));
    for (const auto* name : {"a", "b"}) {
      auto& ks = now.keyspaces.emplace_back();
      ks.name = name;
      ks.replication.total = 1;
    }
    now.keyspaces[0].policy = conflict_policy::linearizable;
    commits(found_keyspace{});
  }

  bool commits(const epoch_change& change) {
    auto made = make_next(now, change);
    if (made.next)
      now = *made.next;
    return made.next.has_value();
  }
  const keyspace& a() const {
    return now.keyspaces[0];
  }

  epoch now;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(keyspace_closing_tests, fixture)

CAF_TEST(a keyspace gets its next instance when the closing ends) {
  auto instance = a().instance;
  CAF_REQUIRE(commits(empty_keyspace{"a", 1, false}));
  CAF_CHECK_EQUAL(a().instance, instance);
  CAF_REQUIRE(commits(finish_closing{"a", now.id, 1}));
  CAF_CHECK_GREATER(a().instance, instance);
}

CAF_TEST(the closing state is stored) {
  CAF_REQUIRE(commits(empty_keyspace{"a", 1, true}));
  auto copy = decode_epoch(encode(now)).value();
  CAF_CHECK(copy.keyspaces[0].closing_since == now.id);
  CAF_CHECK(copy.keyspaces[0].closes_for_good);
}

CAF_TEST(a keyspace is added again only after its partitions are closed) {
  add_keyspace again{a()};
  again.what.instance = 0;
  CAF_REQUIRE(commits(empty_keyspace{"a", 1, true}));
  CAF_CHECK(!commits(again));
  CAF_CHECK(!commits(empty_keyspace{"a", 1, false}));
  // It would be the last keyspace.
  CAF_CHECK(!commits(empty_keyspace{"b", 1, true}));
  CAF_REQUIRE(commits(finish_closing{"a", now.id, 1}));
  CAF_CHECK(a().removed);
  CAF_CHECK(commits(again));
}

CAF_TEST(the confirmations of a cancelled attempt finish no later one) {
  CAF_REQUIRE(commits(empty_keyspace{"a", 1, false}));
  finish_closing late{"a", now.id, 1};
  CAF_REQUIRE(commits(cancel_closing{"a"}));
  CAF_CHECK(!commits(late));
  CAF_REQUIRE(commits(empty_keyspace{"a", 1, false}));
  CAF_CHECK(!commits(late));
}

CAF_TEST(force ends the wait for partitions) {
  auto instance = a().instance;
  CAF_REQUIRE(commits(empty_keyspace{"a", 1, false}));
  CAF_REQUIRE(commits(empty_keyspace{"a", 1, false, true}));
  CAF_CHECK(!a().is_closing());
  CAF_CHECK_GREATER(a().instance, instance);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace keyspace_closing_test
