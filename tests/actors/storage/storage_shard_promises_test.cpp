// The shard's part of read-modify-write: promises and turns.

#define CAF_SUITE actors.storage_shard_promises

#include "covey/tests/actors/storage/shard_fixture.hpp"

namespace storage_shard_promises_test {

using namespace covey;

namespace {

struct fixture : test::shard_fixture {
  /// Sends an operation of the executor's only round, and flushes.
  void run(replica_verb verb, uint64_t executor, uint64_t ballot) {
    auto op = operation(verb, "k");
    op.id = op.as<round_step>().round = executor;
    if (auto* body = op.find<replica_prepare>())
      body->executor = executor;
    op.as<round_step>().ballot = ballot;
    if (verb == replica_verb::accept)
      op.as<replica_accept>().record
        = foreign({core::update_incarnation, ballot + executor});
    ask({op});
    CAF_CHECK(verb != replica_verb::prepare || ballot == 0
              || !promised(executor));
    flush_all();
  }
  bool promised(uint64_t executor) const {
    return std::any_of(asker.answers.begin(), asker.answers.end(),
                       [executor](const replica_answer& a) {
                         return a.id == executor
                                && a.kind == answer_kind::record;
                       });
  }
  void wait_ms(uint64_t ms) {
    pass_ms(ms);
    tell(shard, tick_atom::value);
    flush_all();
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(storage_shard_promises_tests, fixture)

CAF_TEST(a promise survives a crash and fences lower ballots) {
  run(replica_verb::prepare, 2, 200);
  CAF_CHECK(promised(2));
  crash();
  start();
  for (auto verb : {replica_verb::prepare, replica_verb::accept}) {
    run(verb, 1, 100);
    CAF_REQUIRE(refused(errc::ballot_too_low));
    CAF_CHECK_EQUAL(asker.answers[0].stamp, 200u);
  }
  CAF_CHECK_EQUAL(read("k"), "none");
}

CAF_TEST(a higher ballot waits for the round in progress) {
  run(replica_verb::prepare, 1, 100);
  run(replica_verb::prepare, 2, 200);
  CAF_CHECK(asker.answers.empty());
  run(replica_verb::accept, 1, 100);
  CAF_CHECK(promised(2));
  CAF_CHECK_EQUAL(read("k"), "f");
}

CAF_TEST(a silent executor loses its turn and stays fenced after the next) {
  run(replica_verb::prepare, 1, 100);
  run(replica_verb::prepare, 2, 200);
  wait_ms(600);
  CAF_REQUIRE(promised(2));
  CAF_CHECK(asker.answers.back().contested);
  run(replica_verb::accept, 2, 200);
  run(replica_verb::accept, 1, 100);
  CAF_CHECK(refused(errc::ballot_too_low));
}

CAF_TEST(a value that arrives below an open promise is contested) {
  run(replica_verb::prepare, 1, 100);
  ask({operation(replica_verb::write, "k", foreign({7, 1}))});
  flush_all();
  CAF_CHECK(asker.answers.at(0).contested);
  read("k");
  CAF_CHECK(asker.answers.at(0).contested);
  run(replica_verb::release, 1, 100);
  read("k");
  CAF_CHECK(!asker.answers.at(0).contested);
}

CAF_TEST(ballots from before a doubt has ended stay fenced) {
  node->disk.doubt.resume(node->wall_us());
  wait_ms(100);
  node->disk.doubt.resolve();
  auto fence = now_us;
  wait_ms(100);
  for (auto verb : {replica_verb::prepare, replica_verb::accept}) {
    run(verb, 1, fence);
    CAF_CHECK(refused(errc::ballot_too_low));
  }
  run(replica_verb::prepare, 2, fence + 1);
  CAF_CHECK(promised(2));
}

CAF_TEST(no release ends a promise from before a restart) {
  run(replica_verb::prepare, 2, 200);
  crash();
  start();
  run(replica_verb::release, 0, 0);
  run(replica_verb::accept, 1, 100);
  CAF_CHECK(refused(errc::ballot_too_low));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace storage_shard_promises_test
