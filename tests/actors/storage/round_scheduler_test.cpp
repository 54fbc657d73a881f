// Competing rounds on one key take turns.

#define CAF_SUITE actors.round_scheduler

#include "covey/actors/storage/round_scheduler.hpp"
#include "covey/tests/actors/storage/shard_parts_fixture.hpp"

namespace round_scheduler_test {

using namespace covey;

namespace {

struct fixture : test::shard_parts_fixture {
  /// Returns how many requests can run. Each ballot has its own executor.
  size_t submit(replica_verb verb, uint64_t ballot) {
    auto next = make(verb, "k");
    next.op.as<round_step>() = {ballot, ballot, {}};
    if (auto* prepare = next.op.find<replica_prepare>())
      prepare->executor = ballot;
    std::vector<shard_request> runnable;
    rounds.submit(std::move(next), runnable, ready);
    return runnable.size();
  }

  round_scheduler rounds{context};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(round_scheduler_tests, fixture)

CAF_TEST(a higher ballot waits and a lower ballot is rejected) {
  CAF_CHECK_EQUAL(submit(replica_verb::prepare, 2), 1u);
  CAF_CHECK_EQUAL(submit(replica_verb::prepare, 3), 0u);
  CAF_CHECK(take_ready().empty());
  CAF_CHECK_EQUAL(submit(replica_verb::prepare, 1), 0u);
  CAF_CHECK(take_ready().at(0).code == errc::ballot_too_low);
  CAF_CHECK_EQUAL(submit(replica_verb::accept, 2), 2u);
}

CAF_TEST(a round that times out makes way for the next) {
  submit(replica_verb::prepare, 1);
  submit(replica_verb::prepare, 2);
  now_us += round_scheduler::timeout_us - 1;
  CAF_CHECK(rounds.expire().empty());
  ++now_us;
  CAF_CHECK_EQUAL(rounds.expire().size(), 1u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace round_scheduler_test
