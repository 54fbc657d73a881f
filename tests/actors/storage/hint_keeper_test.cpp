// Storing hints, reading them back and publishing their age.

#define CAF_SUITE actors.hint_keeper

#include "covey/actors/storage/hint_keeper.hpp"
#include "covey/tests/actors/storage/shard_parts_fixture.hpp"

namespace hint_keeper_test {

using namespace covey;

namespace {

struct fixture : test::shard_parts_fixture {
  write_outcome store_hint(const std::string& record) {
    auto op = operation(replica_verb::hint, "k", record);
    op.as<replica_hint>().hint_for = target;
    return execute(hints, &hint_keeper::store, op);
  }
  hint_page page() {
    return hints.read({target, {}, 1024});
  }
  uint64_t published_ms() {
    // The second call publishes the time that the first one computed.
    hints.publish_oldest(durability);
    hints.publish_oldest(durability);
    return node->disk.oldest_hint_ms[0];
  }

  core::uuid target = view->at(1).id;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(hint_keeper_tests, fixture)

CAF_TEST(a hint without a record refers to the stored record) {
  CAF_CHECK(!store_hint("").response);
  CAF_REQUIRE(store(key_of("k"), record_of("v")) == status::ok);
  CAF_CHECK(page().rows.at(0).record == encoded("v"));
}

CAF_TEST(a malformed hint is not stored) {
  CAF_CHECK(store_hint("corrupt").response.value().code == errc::bad_message);
  CAF_CHECK(page().rows.empty());
}

CAF_TEST(a removed hint counts until its removal is flushed) {
  auto stored_ms = now_us / 1000;
  store_hint(encoded("v"));
  durability.flushed(transaction.sequence(), ready);
  pass_ms(5'000);
  CAF_CHECK_EQUAL(published_ms(), stored_ms);
  auto row = page().rows.at(0);
  metadata.hints.remove(transaction, {target, {{row.row, row.version}}});
  CAF_CHECK_EQUAL(published_ms(), stored_ms);
  durability.flushed(flush_requests.at(0), ready);
  CAF_CHECK(published_ms() > stored_ms);
}

CAF_TEST(the slot of a hint is reported until its removal is flushed) {
  auto is_reported = [this] {
    published_ms();
    return node->disk.hint_reports[0]->slots.contains(
      core::slot_of("k", false));
  };
  store_hint(encoded("v"));
  durability.flushed(transaction.sequence(), ready);
  CAF_CHECK(is_reported());
  auto row = page().rows.at(0);
  metadata.hints.remove(transaction, {target, {{row.row, row.version}}});
  CAF_CHECK(is_reported());
  durability.flushed(flush_requests.at(0), ready);
  CAF_CHECK(!is_reported());
}

CAF_TEST(the slots of stored hints are found after a restart) {
  store_hint(encoded("v"));
  hint_table loaded;
  CAF_REQUIRE(loaded.load(transaction.session(), {}, node));
  auto slot = core::slot_of("k", false);
  CAF_CHECK(loaded.slots().contains(slot));
  CAF_CHECK(!loaded.slots().contains(slot ^ 1));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace hint_keeper_test
