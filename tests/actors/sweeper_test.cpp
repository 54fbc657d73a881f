// Expiry of values and purging of tombstones.

#define CAF_SUITE actors.sweeper

#include "covey/actors/storage/sweeper.hpp"
#include "covey/tests/actors/shard_parts_fixture.hpp"

namespace sweeper_test {

using namespace covey;

namespace {

struct fixture : test::shard_parts_fixture {
  void raise(const std::string& key, const std::string& name = "default") {
    subject.raise_watermarks({{{keyspace(name).group, core::slot_of(key, false),
                                now_us / 1000 + 1'000}}});
  }

  sweeper subject{context, transaction, metadata.watermarks, records,
                  durability};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(sweeper_tests, fixture)

CAF_TEST(a purge waits for the watermark and is retried after a failure) {
  CAF_REQUIRE(store(key_of("k"), record_of("")) == status::ok);
  subject.tick();
  CAF_CHECK_EQUAL(values_of("k"), "");
  raise("k");
  engine.fail_commits(1);
  subject.tick();
  CAF_CHECK_EQUAL(values_of("k"), "");
  subject.tick();
  CAF_CHECK_EQUAL(values_of("k"), "none");
}

CAF_TEST(an expired value is dropped after the expiry delay) {
  auto record = record_of("v");
  record.siblings[0].expires_at_ms = now_us / 1000;
  CAF_REQUIRE(store(key_of("k"), record) == status::ok);
  pass_ms(context.config.expiry_delay_ms - 1);
  subject.tick();
  CAF_CHECK_EQUAL(values_of("k"), "v");
  pass_ms(2);
  subject.tick();
  CAF_CHECK_EQUAL(values_of("k"), "");
}

CAF_TEST(a watermark for a slot of other nodes is ignored) {
  auto key = key_elsewhere("pair");
  raise(key, "pair");
  core::group_slot slot{keyspace("pair").group, core::slot_of(key, false)};
  CAF_CHECK_EQUAL(metadata.watermarks.of(slot), 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace sweeper_test
