// Scheduling of the scans that rebuild the trees.

#define CAF_SUITE actors.index_rebuilder

#include "covey/actors/storage/index_rebuilder.hpp"
#include "covey/tests/actors/storage/shard_parts_fixture.hpp"

namespace index_rebuilder_test {

using namespace covey;

CAF_TEST_FIXTURE_SCOPE(index_rebuilder_tests, test::shard_parts_fixture)

CAF_TEST(one scan after a crash rebuilds the trees) {
  CAF_REQUIRE(store(key_of("k"), record_of("v")) == status::ok);
  shard_transaction reopened{engine.open_session(), 0};
  shard_metadata loaded{context, reopened};
  index_rebuilder rebuilder{0, loaded.trees};
  CAF_CHECK(!loaded.trees.records());
  auto query = rebuilder.next_query().value();
  CAF_CHECK(!rebuilder.next_query());
  rebuilder.take(scan_table(query));
  CAF_CHECK(loaded.trees.records() == 1u);
  CAF_CHECK(!rebuilder.next_query());
}

CAF_TEST(a failing scan is retried a limited number of times) {
  CAF_REQUIRE(store(key_of("k"), record_of("v")) == status::ok);
  shard_transaction reopened{engine.open_session(), 0};
  shard_metadata loaded{context, reopened};
  index_rebuilder rebuilder{0, loaded.trees};
  for (uint32_t i = 0; i < index_rebuilder::max_failures; ++i) {
    CAF_REQUIRE(rebuilder.next_query());
    rebuilder.take({});
  }
  CAF_CHECK(!rebuilder.next_query());
  CAF_CHECK(!loaded.trees.records());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace index_rebuilder_test
