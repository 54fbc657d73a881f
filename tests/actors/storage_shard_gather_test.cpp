// Writes that a busy shard commits when the running flush returns.

#define CAF_SUITE actors.storage_shard_gather

#include "covey/tests/actors/shard_fixture.hpp"

namespace storage_shard_gather_test {

using namespace covey;

namespace {

/// A flush of two writes is running, which makes the shard busy.
struct fixture : test::shard_fixture {
  fixture() {
    CAF_REQUIRE(drain());
    crash();
    config.gather_us = 5'000;
    config.busy_writes = 2;
    start();
    put("first");
    flush_all();
    flush_two();
  }

  void flush_two() {
    ask({operation(replica_verb::put, "a", "v"),
         operation(replica_verb::put, "b", "v")});
    CAF_REQUIRE_EQUAL(count(answer_kind::committed), 2u);
  }
  size_t count(answer_kind kind) const {
    size_t result = 0;
    for (const auto& a : asker.answers)
      result += a.kind == kind ? 1 : 0;
    return result;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(storage_shard_gather_tests, fixture)

CAF_TEST(writes during a flush share the next commit and the next flush) {
  put("c");
  CAF_CHECK(put("d").empty());
  flush_all();
  CAF_CHECK_EQUAL(count(answer_kind::committed), 2u);
  CAF_CHECK_EQUAL(count(answer_kind::durable), 2u);
  CAF_CHECK_EQUAL(flusher.wishes.size(), 1u);
  flush_all();
  CAF_CHECK_EQUAL(count(answer_kind::durable), 4u);
}

CAF_TEST(a shard that is not busy commits at once) {
  flush_all();
  dot_of_put("c");
  dot_of_put("d");
}

CAF_TEST(a read does not wait) {
  ask({operation(replica_verb::put, "c", "v"),
       operation(replica_verb::read, "first")});
  CAF_CHECK_EQUAL(count(answer_kind::record), 1u);
  CAF_CHECK_EQUAL(count(answer_kind::committed), 0u);
}

CAF_TEST(a background read sees the writes that arrived before it) {
  put("c");
  auto op = operation(replica_verb::read, "c");
  op.background = true;
  ask({op});
  CAF_REQUIRE_EQUAL(count(answer_kind::record), 1u);
  CAF_CHECK(!asker.answers.back().bytes.empty());
}

CAF_TEST(a slow disk delays writes only once) {
  put("c");
  pass_ms(4);
  CAF_CHECK(asker.answers.empty());
  pass_ms(1);
  CAF_CHECK_EQUAL(count(answer_kind::committed), 1u);
  dot_of_put("d");
  pass_ms(5);
  flush_all();
  flush_two();
  dot_of_put("e");
}

CAF_TEST(a large write does not wait) {
  put("c", std::string(300'000, 'v'));
  CAF_CHECK_EQUAL(count(answer_kind::committed), 1u);
}

CAF_TEST(waiting writes run before a new view) {
  put("c");
  tell(shard, view_atom::value, next_view([](core::epoch&) {}));
  CAF_CHECK_EQUAL(count(answer_kind::committed), 1u);
}

CAF_TEST(waiting writes run before a shutdown) {
  put("c");
  CAF_CHECK(drain());
  CAF_CHECK_EQUAL(count(answer_kind::durable), 3u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace storage_shard_gather_test
