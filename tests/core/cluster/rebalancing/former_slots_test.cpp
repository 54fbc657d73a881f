// Slots that a node no longer replicates are handed off, and only then deleted.

#define CAF_SUITE core.former_slots

#include "covey/core/cluster/rebalancing/former_slots.hpp"
#include "covey/tests/core/cluster/rebalancing/move_view_fixture.hpp"
#include "covey/tests/core/failed_check.hpp"

namespace former_slots_test {

using namespace covey::core;
using covey::core::test::fails_check;

namespace {

struct fixture : covey::core::test::move_view_fixture {
  /// `former` is a slot that `gain_slots` brings back.
  fixture() {
    auto before = cluster;
    gain_slots();
    former = own = cluster.gained.begin()->first;
    cluster = before;
    for (own.slot = 0; !cluster.replicas_of(own).is_home(0);)
      ++own.slot;
  }
  bool respond() {
    return subject.found(
      {{former.group, former.slot}, {own.group, own.slot}, {own.group + 1, 0}});
  }
  void search() {
    CAF_REQUIRE(subject.begin_search(now_ms += 100, 100, 1));
    CAF_REQUIRE(respond());
  }

  former_slots subject{cluster};
  group_slot former, own;
  uint64_t now_ms = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(former_slots_tests, fixture)

CAF_TEST(a search needs all shards in one epoch) {
  CAF_REQUIRE(subject.begin_search(1, 100, 2));
  CAF_CHECK(!respond());
  subject.restart();
  CAF_CHECK(!subject.begin_search(500, 100, 2));
  CAF_CHECK(!respond());
  CAF_REQUIRE(subject.begin_search(500, 100, 2));
  subject.shard_failed();
  CAF_CHECK(!respond());
  CAF_REQUIRE(subject.begin_search(501, 100, 2));
  CAF_CHECK(!respond());
  CAF_CHECK(respond());
  CAF_CHECK_EQUAL(subject.size(), 1u);
  CAF_CHECK(!subject.begin_search(600, 100, 2));
}

CAF_TEST(a slot is offered once and preferably to a replica with free space) {
  search();
  auto first = subject.offer();
  CAF_REQUIRE_EQUAL(first.size(), 1u);
  CAF_CHECK(first.begin()->second == std::vector<uint16_t>{former.slot});
  CAF_CHECK(subject.offer().empty());
  gossip->members[first.begin()->first.second].disk_full = true;
  subject.forget_offers();
  auto second = subject.offer();
  CAF_REQUIRE_EQUAL(second.size(), 1u);
  CAF_CHECK(second.begin()->first != first.begin()->first);
}

CAF_TEST(a slot is deleted in steps after its handoff) {
  search();
  subject.offer();
  subject.handed_off(own);
  CAF_CHECK(!subject.next_removal(1));
  subject.handed_off(former);
  CAF_CHECK(!subject.next_removal(0));
  CAF_REQUIRE(subject.next_removal(1) == former);
  CAF_CHECK(!subject.removed(former, false));
  CAF_REQUIRE(subject.next_removal(1) == former);
  // After an error the slot is handed off again.
  CAF_CHECK(!subject.removed(former, std::nullopt));
  CAF_CHECK(!subject.next_removal(1));
  CAF_CHECK_EQUAL(subject.offer().size(), 1u);
  subject.handed_off(former);
  CAF_REQUIRE(subject.next_removal(1) == former);
  CAF_CHECK(subject.removed(former, true));
  CAF_CHECK_EQUAL(subject.size(), 0u);
}

CAF_TEST(late responses do not delete a slot that was regained) {
  search();
  subject.handed_off(former);
  CAF_REQUIRE(subject.next_removal(1));
  gain_slots();
  subject.restart();
  search();
  subject.handed_off(former);
  CAF_CHECK(!subject.removed(former, false));
  CAF_CHECK(!subject.next_removal(1));
}

CAF_TEST(deleting a replicated slot fails a check) {
  search();
  subject.handed_off(former);
  gain_slots();
  CAF_CHECK(fails_check("!replicates(what)", [&] {
    subject.next_removal(1);
  }));
}

CAF_TEST(ending a deletion that has not begun fails a check) {
  CAF_CHECK(fails_check("removing_ > 0", [&] {
    subject.removed(former, true);
  }));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace former_slots_test
