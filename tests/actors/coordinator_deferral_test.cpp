// Copies that a busy coordinator sends in larger batches.

#define CAF_SUITE actors.coordinator_deferral

#include "covey/tests/actors/coordinator_fixture.hpp"

namespace coordinator_deferral_test {

using namespace covey;
using level = core::consistency_level;

namespace {

/// n1 is busy, and prefers n2.
struct fixture : test::coordinator_fixture {
  fixture() {
    teach_latencies(1, 1);
    node->worker.counters.inflight = config.busy_requests;
  }

  /// One put that n2 and n3 acknowledge after these times.
  void teach_latencies(uint64_t n2_ms, uint64_t n3_ms) {
    auto local = start_put(level::all);
    reply(0, local, answer_kind::durable);
    pass_ms(n3_ms);
    reply(2, take(2), answer_kind::durable);
    pass_ms(n2_ms - n3_ms);
    reply(1, take(1), answer_kind::durable);
    client.answers.clear();
  }
  /// Returns the local write, which is committed.
  replica_op start_put(level wanted = level::quorum) {
    submit(at(request(client_verb::put, "k", "value"), wanted));
    auto local = take(0);
    commit(local);
    return local;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(coordinator_deferral_tests, fixture)

CAF_TEST(spare copies leave together when the first put is answered) {
  auto local = start_put();
  auto remote = take(1);
  start_put();
  reply(0, local, answer_kind::durable);
  CAF_CHECK_EQUAL(asked(2), 0u);
  reply(1, remote, answer_kind::durable);
  CAF_CHECK(answered(errc::none));
  CAF_REQUIRE_EQUAL(asked(2), 2u);
  CAF_CHECK_EQUAL(homes[2]->ops[0].payload(), "the record");
}

CAF_TEST(a node that is not busy defers nothing) {
  node->worker.counters.inflight = config.busy_requests - 1;
  start_put();
  CAF_CHECK_EQUAL(asked(2), 1u);
}

CAF_TEST(levels other than a quorum defer nothing) {
  for (auto wanted : {level::one, level::all}) {
    start_put(wanted);
    take(1);
    take(2);
  }
}

CAF_TEST(a spare copy leaves at once when a needed replica fails) {
  start_put();
  refuse(1, take(1), errc::storage_failed);
  CAF_CHECK_EQUAL(asked(2), 1u);
}

CAF_TEST(a spare copy leaves at once when a connection is lost) {
  start_put();
  down(1);
  CAF_CHECK_EQUAL(asked(2), 1u);
}

CAF_TEST(a deferred copy for a lost replica becomes a hint) {
  start_put();
  down(2);
  CAF_CHECK(take(0).is<replica_hint>());
}

CAF_TEST(another operation takes the deferred copies with it) {
  start_put();
  start_put(level::all);
  CAF_CHECK_EQUAL(asked(2), 2u);
}

CAF_TEST(a frozen replica delays puts only once) {
  reply(0, start_put(), answer_kind::durable);
  pass_ms(4);
  CAF_CHECK_EQUAL(asked(2), 0u);
  pass_ms(1);
  auto spare = take(2);
  pass_ms(1);
  reply(2, spare, answer_kind::durable);
  CAF_CHECK(answered(errc::none));
  start_put();
  CAF_CHECK_EQUAL(asked(2), 1u);
}

CAF_TEST(a much faster replica is not left out) {
  teach_latencies(9, 1);
  start_put();
  CAF_CHECK_EQUAL(asked(2), 1u);
}

CAF_TEST(gets of all keys prefer the replica that puts prefer) {
  for (size_t i = 0; i < 20; ++i)
    submit(
      at(request(client_verb::get, key_at_home("default", i)), level::quorum));
  CAF_CHECK_EQUAL(asked(1), 20u);
  CAF_CHECK_EQUAL(asked(2), 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace coordinator_deferral_test
