// Records and the indexes that follow them.

#define CAF_SUITE actors.record_store

#include "covey/actors/storage/record_store.hpp"
#include "covey/messages/message_clock.hpp"
#include "covey/tests/actors/storage/shard_parts_fixture.hpp"

namespace record_store_test {

using namespace covey;

CAF_TEST_FIXTURE_SCOPE(record_store_tests, test::shard_parts_fixture)

CAF_TEST(the trees count only committed stores and removals) {
  auto record = record_of("v");
  engine.fail_commits(1);
  CAF_CHECK(store(key_of("lost"), record) == status::failed);
  CAF_REQUIRE(store(key_of("k"), record) == status::ok);
  CAF_CHECK(metadata.trees.records() == 1u);
  transaction.run([&] {
    return records.remove(key_of("k"), {core::version_hash(record)});
  });
  CAF_CHECK(metadata.trees.records() == 0u);
  CAF_CHECK_EQUAL(values_of("k"), "none");
}

CAF_TEST(a failed read or a corrupt record is not an absent key) {
  transaction.run([this] {
    return records.rewrite(key_of("k"), {}, {}, "corrupt");
  });
  loaded_record loaded;
  engine.fail_reads(1);
  CAF_CHECK(records.load(located(replica_verb::read, "k"), loaded)
            == status::failed);
  CAF_REQUIRE(records.load(located(replica_verb::read, "k"), loaded)
              == status::ok);
  CAF_CHECK(!loaded.record);
}

CAF_TEST(the clock is read again after a read of the table) {
  CAF_REQUIRE(store(key_of("k"), record_of("v")) == status::ok);
  message_clock clock;
  auto read_clock = [this] {
    return now_us;
  };
  auto before_us = message_clock::now_us(read_clock);
  ++now_us;
  CAF_CHECK_EQUAL(values_of("k"), "v");
  CAF_CHECK_GREATER(message_clock::now_us(read_clock), before_us);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace record_store_test
