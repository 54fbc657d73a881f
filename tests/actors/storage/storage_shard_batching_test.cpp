// Writes wait for a running flush, and nothing else waits for them.

#define CAF_SUITE actors.storage_shard_batching

#include "covey/tests/actors/storage/shard_fixture.hpp"

#include <algorithm>

namespace storage_shard_batching_test {

using namespace covey;

namespace {

struct fixture : test::shard_fixture {
  /// Leaves one flush running.
  fixture() {
    crash();
    config.max_flush_wait_us = storage_shard_config{}.max_flush_wait_us;
    config.checks_placement = true;
    start();
    put("first");
    CAF_REQUIRE_EQUAL(count(answer_kind::committed), 1);
  }
  ptrdiff_t count(answer_kind kind) const {
    return std::count_if(asker.answers.begin(), asker.answers.end(),
                         [kind](const replica_answer& x) {
                           return x.kind == kind;
                         });
  }
  view_ptr view_with_new_keyspace() {
    return next_view([&](core::epoch& e) {
      e.keyspaces.push_back(make_keyspace("zebras", 3));
    });
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(storage_shard_batching_tests, fixture)

CAF_TEST(writes that arrive during a flush share the next commit) {
  CAF_CHECK(put("a").empty());
  CAF_CHECK(put("b").empty());
  CAF_CHECK_EQUAL(flusher.wishes.size(), 1u);
  flush_all();
  CAF_CHECK_EQUAL(count(answer_kind::committed), 2);
  CAF_CHECK_EQUAL(count(answer_kind::durable), 1);
  CAF_CHECK_EQUAL(flusher.wishes.size(), 1u);
  flush_all();
  CAF_CHECK_EQUAL(count(answer_kind::durable), 3);
  CAF_CHECK(!put("alone").empty());
}

CAF_TEST(a read ends the wait only if a write has its key) {
  put("a");
  CAF_CHECK_EQUAL(read("first"), "v");
  ask({operation(replica_verb::read, "a")});
  CAF_CHECK_EQUAL(count(answer_kind::committed), 1);
  CAF_CHECK(!asker.answers.back().bytes.empty());
}

CAF_TEST(a round ends the wait) {
  put("a");
  ask({operation(replica_verb::release, "b")});
  CAF_CHECK_EQUAL(count(answer_kind::committed), 1);
}

CAF_TEST(large writes do not wait) {
  put("a");
  put("b", std::string(config.max_flush_wait_bytes, 'x'));
  CAF_CHECK_EQUAL(count(answer_kind::committed), 2);
}

CAF_TEST(a stuck flush stops delaying writes) {
  put("a");
  now_us += config.max_flush_wait_us - 1;
  sched.trigger_timeouts();
  sched.run();
  CAF_CHECK(asker.answers.empty());
  ++now_us;
  sched.trigger_timeouts();
  sched.run();
  CAF_CHECK_EQUAL(count(answer_kind::committed), 1);
  CAF_CHECK(!put("b").empty());
}

CAF_TEST(waiting writes run before the view changes) {
  put("a");
  tell(shard, view_atom::value, view_with_new_keyspace());
  CAF_CHECK_EQUAL(count(answer_kind::committed), 1);
}

CAF_TEST(an operation of a later epoch runs once the shard has its view) {
  auto next = view_with_new_keyspace();
  auto op = operation(replica_verb::read, "k", {}, "zebras");
  op.epoch = next->id();
  ask({op});
  CAF_CHECK(asker.answers.empty());
  tell(shard, view_atom::value, next);
  CAF_CHECK_EQUAL(count(answer_kind::record), 1);
}

CAF_TEST(a write that belongs elsewhere is rejected at once) {
  ask({operation(replica_verb::put, key_elsewhere("pair"), "v", "pair")});
  CAF_CHECK(refused(errc::not_owner));
}

CAF_TEST(a clean stop stores and acknowledges the waiting writes) {
  put("a");
  CAF_CHECK(drain());
  CAF_CHECK_EQUAL(count(answer_kind::durable), 2);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace storage_shard_batching_test
