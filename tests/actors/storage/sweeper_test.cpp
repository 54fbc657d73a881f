// Expiry of values and purging of tombstones.

#define CAF_SUITE actors.sweeper

#include "covey/actors/node/keyspace_meters.hpp"
#include "covey/actors/storage/sweeper.hpp"
#include "covey/tests/actors/storage/shard_parts_fixture.hpp"
#include "covey/tests/core/failed_check.hpp"

namespace sweeper_test {

using namespace covey;

namespace {

struct fixture : test::shard_parts_fixture {
  void raise(const std::string& key, const std::string& name = "default") {
    subject.raise_watermarks({{{keyspace(name).group, core::slot_of(key, false),
                                now_us / 1000 + 1'000}}});
  }

  core::data_count published(shard_usage& usage) {
    pass_ms(1000);
    usage.publish();
    return node->cluster.meters.of(keyspace("default").id).shards.lock()->at(0);
  }
  /// What the shard has accounted, which must equal what a scan finds.
  core::data_count checked_usage() {
    shard_usage fresh{context};
    fresh.scan(transaction.session());
    auto scanned = published(fresh);
    auto result = published(metadata.usage);
    CAF_CHECK_EQUAL(result.bytes, scanned.bytes);
    CAF_CHECK_EQUAL(result.garbage_bytes, scanned.garbage_bytes);
    return result;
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

CAF_TEST(usage follows a value through its expiry and purge) {
  metadata.usage.scan(transaction.session());
  const std::string value(1000, 'v');
  auto record = record_of(value);
  record.siblings[0].expires_at_ms = now_us / 1000 + 10'000;
  engine.fail_commits(1);
  CAF_CHECK(store(key_of("lost"), record) == status::failed);
  CAF_REQUIRE(store(key_of("k"), record) == status::ok);
  CAF_CHECK_EQUAL(checked_usage().keys, 1U);
  pass_ms(10'000);
  CAF_CHECK_GREATER(checked_usage().garbage_bytes, value.size());
  pass_ms(context.config.expiry_delay_ms);
  subject.tick();
  CAF_CHECK_LESS(checked_usage().garbage_bytes, value.size());
  raise("k");
  subject.tick();
  CAF_CHECK_EQUAL(checked_usage().garbage_bytes, 0U);
}

CAF_TEST(saved usage is valid only until the next write) {
  metadata.usage.scan(transaction.session());
  CAF_REQUIRE(store(key_of("a"), record_of("v")) == status::ok);
  CAF_REQUIRE(metadata.usage.save(transaction) == status::ok);
  shard_usage restarted{context};
  restarted.load(transaction, true);
  CAF_CHECK(!restarted.plan_scan());
  CAF_CHECK_EQUAL(published(restarted).keys, 1U);
  CAF_REQUIRE(store(key_of("b"), record_of("v")) == status::ok);
  shard_usage outdated{context};
  outdated.load(transaction, true);
  CAF_CHECK(outdated.plan_scan().has_value());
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

CAF_TEST(a purge without a usable watermark fails a check) {
  core::group_slot slot{keyspace("default").group, core::slot_of("k", false)};
  auto& watermarks = metadata.watermarks;
  auto purge = [&] {
    transaction.run([&] {
      return watermarks.keep(transaction.session(), slot);
    });
  };
  CAF_CHECK(core::test::fails_check("purge_limit_ms() > 0", purge));
  raise("k");
  purge();
  auto postpone = [&] {
    return watermarks.postpone_purging(transaction.session(), slot);
  };
  CAF_REQUIRE(transaction.run(postpone) == status::ok);
  CAF_CHECK(core::test::fails_check("purge_limit_ms() > 0", purge));
}

CAF_TEST(changing a watermark while its row is uncommitted fails a check) {
  core::group_slot slot{keyspace("default").group, core::slot_of("k", false)};
  auto& watermarks = metadata.watermarks;
  raise("k");
  auto fails_in_purge = [&](auto change) {
    return core::test::fails_check("kept_.empty()", [&] {
      transaction.run([&] {
        auto result = watermarks.keep(transaction.session(), slot);
        change();
        return result;
      });
    });
  };
  CAF_CHECK(!fails_in_purge([] {}));
  CAF_CHECK(fails_in_purge([&] {
    raise("k");
  }));
  CAF_CHECK(fails_in_purge([&] {
    watermarks.raise_all(1);
  }));
  CAF_CHECK(fails_in_purge([&] {
    watermarks.adopt(transaction, *view);
  }));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace sweeper_test
