// The highest observed dot of each incarnation.

#define CAF_SUITE actors.peer_counters

#include "covey/actors/storage/peer_counters.hpp"
#include "covey/tests/actors/storage/shard_parts_fixture.hpp"

namespace peer_counters_test {

using namespace covey;

CAF_TEST_FIXTURE_SCOPE(peer_counters_tests, test::shard_parts_fixture)

CAF_TEST(a counter never decreases and unknown incarnations are omitted) {
  peer_counters peers;
  peers.observe(record_of("v", {7, 5}).seen);
  peers.observe(record_of("v", {7, 1}).seen);
  auto known = peers.find({{7, 8}});
  CAF_REQUIRE_EQUAL(known.dots.size(), 1u);
  CAF_CHECK_EQUAL(known.dots[0].counter, 5u);
}

CAF_TEST(the number of incarnations is limited) {
  peer_counters peers;
  incarnation_list all;
  for (uint64_t i = 100; i < 200 + peer_counters::capacity; ++i) {
    peers.observe(record_of("v", {i, 1}).seen);
    all.incarnations.push_back(i);
  }
  CAF_CHECK_EQUAL(peers.find(all).dots.size(), peer_counters::capacity);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace peer_counters_test
