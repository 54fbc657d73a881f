// Between two runs of a storage shard: its incarnation and counter.

#define CAF_SUITE actors.storage_shard_identity

#include "covey/storage/layout.hpp"
#include "covey/tests/actors/storage/shard_fixture.hpp"

namespace storage_shard_identity_test {

using namespace covey;

namespace {

struct fixture : test::shard_fixture {
  void restart_cleanly() {
    CAF_REQUIRE(drain());
    crash();
    start();
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(storage_shard_identity_tests, fixture)

CAF_TEST(a clean stop keeps the incarnation and goes on counting) {
  auto before = dot_of_put("k");
  restart_cleanly();
  auto after = dot_of_put("k");
  CAF_CHECK_EQUAL(after.inc, before.inc);
  CAF_CHECK_EQUAL(after.counter, before.counter + 1);
}

CAF_TEST(a start without the clean mark mints a new incarnation) {
  auto before = dot_of_put("k");
  flush_all();
  crash();
  start();
  auto after = dot_of_put("k");
  CAF_CHECK_NOT_EQUAL(after.inc, before.inc);
  CAF_CHECK_EQUAL(after.counter, 1u);
}

CAF_TEST(the clean mark holds for one start only) {
  auto before = incarnation();
  restart_cleanly();
  CAF_CHECK_EQUAL(incarnation(), before);
  // Nothing was put; the crash comes right after the start.
  crash();
  start();
  CAF_CHECK_NOT_EQUAL(incarnation(), before);
}

CAF_TEST(the new incarnation is on disk before the shard gives dots) {
  auto first = incarnation();
  CAF_CHECK_EQUAL(engine->unflushed(), 0u);
  crash();
  start();
  CAF_CHECK_NOT_EQUAL(incarnation(), first);
  CAF_CHECK_EQUAL(engine->unflushed(), 0u);
}

CAF_TEST(what was not on disk at a crash is gone and what was is there) {
  put("kept", "v");
  flush_all();
  put("lost", "v");
  crash();
  start();
  CAF_CHECK_EQUAL(read("kept"), "v");
  CAF_CHECK_EQUAL(read("lost"), "none");
}

CAF_TEST(sequences go on after a restart) {
  put("k");
  auto before = flusher.wishes.back().sequence;
  restart_cleanly();
  put("k");
  CAF_REQUIRE(!flusher.wishes.empty());
  CAF_CHECK(flusher.wishes.back().sequence > before);
}

CAF_TEST(a drained shard has answered all and refuses more) {
  const auto& answers = put("k");
  CAF_CHECK_EQUAL(answers.size(), 1u);
  CAF_CHECK(drain());
  CAF_REQUIRE_EQUAL(answers.size(), 2u);
  CAF_CHECK(answers[1].kind == answer_kind::durable);
  put("k");
  CAF_CHECK(refused(errc::shutting_down));
  ask({operation(replica_verb::read, "k")});
  CAF_CHECK(refused(errc::shutting_down));
}

CAF_TEST(a drain applies what was queued before it) {
  queue_as(asker.handle, shard,
           replica_ops{asker.handle, {operation(replica_verb::put, "k", "v")}});
  restart_cleanly();
  CAF_CHECK_EQUAL(read("k"), "v");
}

CAF_TEST(a drain that the disk refuses is not clean) {
  auto before = incarnation();
  put("k");
  engine->fail_commits(1);
  CAF_CHECK(!drain());
  crash();
  start();
  CAF_CHECK_NOT_EQUAL(incarnation(), before);
}

CAF_TEST(a drain asked again after a failure says clean only if it is) {
  auto before = incarnation();
  put("k");
  engine->fail_commits(1);
  CAF_CHECK(!drain());
  auto clean = drain();
  crash();
  start();
  CAF_CHECK_EQUAL(clean, incarnation() == before);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace storage_shard_identity_test
