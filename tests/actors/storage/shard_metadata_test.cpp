// Startup and shutdown of a shard's metadata.

#define CAF_SUITE actors.shard_metadata

#include "covey/actors/storage/shard_metadata.hpp"
#include "covey/tests/actors/storage/shard_parts_fixture.hpp"

namespace shard_metadata_test {

using namespace covey;

CAF_TEST_FIXTURE_SCOPE(shard_metadata_tests, test::shard_parts_fixture)

CAF_TEST(a clean shutdown keeps the incarnation and the trees) {
  CAF_REQUIRE(store(key_of("k"), record_of("v")) == status::ok);
  CAF_REQUIRE(metadata.close());
  CAF_CHECK_EQUAL(engine.unflushed(), 0u);
  ++context.config.seed;
  shard_transaction reopened{engine.open_session(), 0};
  shard_metadata loaded{context, reopened};
  CAF_CHECK_EQUAL(loaded.identity.incarnation(),
                  metadata.identity.incarnation());
  CAF_CHECK(loaded.trees.records() == 1u);
}

CAF_TEST(a failed save leaves no clean shutdown marker) {
  engine.fail_commits(1);
  CAF_CHECK(!metadata.close());
  shard_transaction reopened{engine.open_session(), 0};
  shard_metadata loaded{context, reopened};
  CAF_CHECK(!loaded.identity.was_clean());
}

CAF_TEST(a new incarnation is durable and published) {
  auto old = metadata.identity.incarnation();
  metadata.renew_incarnation("the test requires it");
  CAF_CHECK(metadata.identity.incarnation() != old);
  CAF_CHECK(node->disk.incarnations[0] == metadata.identity.incarnation());
  CAF_CHECK_EQUAL(engine.unflushed(), 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace shard_metadata_test
