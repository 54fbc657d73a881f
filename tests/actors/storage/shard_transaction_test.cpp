// Commits, rollbacks and the stored sequence number.

#define CAF_SUITE actors.shard_transaction

#include "covey/actors/storage/shard_transaction.hpp"
#include "covey/tests/actors/storage/shard_parts_fixture.hpp"

namespace shard_transaction_test {

using namespace covey;

namespace {

struct recorder : transaction_participant {
  storage::status before_commit(storage::session&) override {
    return result;
  }
  void committed() override {
    ++commits;
  }
  void rolled_back() override {
    ++rollbacks;
  }

  storage::status result = storage::status::ok;
  int commits = 0;
  int rollbacks = 0;
};

struct fixture : test::shard_parts_fixture {
  fixture() {
    transaction.enlist(participant);
  }
  uint64_t stored_sequence() {
    return shard_transaction{engine.open_session(), 0}.sequence();
  }

  recorder participant;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(shard_transaction_tests, fixture)

CAF_TEST(a commit stores the sequence number and notifies participants) {
  CAF_REQUIRE(store(key_of("k"), record_of("v")) == status::ok);
  CAF_CHECK_EQUAL(stored_sequence(), 1u);
  CAF_CHECK_EQUAL(participant.commits, 1);
  CAF_CHECK_EQUAL(participant.rollbacks, 0);
}

CAF_TEST(a failed commit or participant undoes the whole transaction) {
  engine.fail_commits(1);
  CAF_CHECK(store(key_of("k"), record_of("v")) == status::failed);
  participant.result = status::disk_full;
  CAF_CHECK(store(key_of("k"), record_of("v")) == status::disk_full);
  CAF_CHECK_EQUAL(transaction.sequence(), 0u);
  CAF_CHECK_EQUAL(stored_sequence(), 0u);
  CAF_CHECK_EQUAL(values_of("k"), "none");
  CAF_CHECK_EQUAL(participant.commits, 0);
  CAF_CHECK_EQUAL(participant.rollbacks, 2);
}

CAF_TEST(a counted transaction without changes skips the commit) {
  auto nothing = [] {
    return status::ok;
  };
  engine.fail_commits(1);
  CAF_REQUIRE(transaction.run_counted(nothing) == status::ok);
  CAF_CHECK(transaction.run(nothing) == status::failed);
}

CAF_TEST(a failed body keeps only the parts that it committed) {
  auto result = transaction.run([this] {
    records.store(storage::with_hash(key_of("a")), std::nullopt,
                  record_of("v"));
    transaction.commit_and_continue();
    records.store(storage::with_hash(key_of("b")), std::nullopt,
                  record_of("v"));
    return status::failed;
  });
  CAF_CHECK(result == status::failed);
  CAF_CHECK_EQUAL(transaction.sequence(), 1u);
  CAF_CHECK_EQUAL(values_of("a"), "v");
  CAF_CHECK_EQUAL(values_of("b"), "none");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace shard_transaction_test
