// Responses wait for the flush of their commit.

#define CAF_SUITE actors.durability_queue

#include "covey/actors/storage/durability_queue.hpp"
#include "covey/tests/actors/storage/shard_parts_fixture.hpp"

namespace durability_queue_test {

using namespace covey;

namespace {

struct fixture : test::shard_parts_fixture {
  void respond(uint64_t key_hash, answer_kind kind = answer_kind::durable) {
    auto at = located(replica_verb::read, "k");
    at.key.hash = key_hash;
    auto& answer = durability.respond(at, ready);
    answer.id = key_hash;
    answer.kind = kind;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(durability_queue_tests, fixture)

CAF_TEST(a response waits for the last commit of its own key) {
  durability.written(1, 7, 10);
  durability.written(1, 8, 10);
  durability.written(2, 7, 30);
  for (auto key_hash : {7u, 8u, 9u})
    respond(key_hash);
  CAF_CHECK(take_ready().at(0).id == 9u);
  durability.flushed(1, ready);
  CAF_CHECK(take_ready().at(0).id == 8u);
  CAF_CHECK_EQUAL(durability.unflushed_bytes(), 30u);
  respond(7);
  CAF_CHECK(take_ready().empty());
  durability.flushed(2, ready);
  CAF_CHECK_EQUAL(take_ready().size(), 2u);
}

CAF_TEST(an acknowledgement waits for its commit and delays reads of its key) {
  auto write = located(replica_verb::write, "k");
  durability.written(1, write.key.hash, 10);
  respond(7);
  CAF_CHECK_EQUAL(take_ready().size(), 1u);
  durability.acknowledge(
    2, {play_asker().handle, write.op, write.keyspace, write.key}, 10, true);
  durability.flushed(1, ready);
  respond(write.key.hash, answer_kind::record);
  CAF_CHECK(take_ready().empty());
  durability.flushed(2, ready);
  std::vector<replica_answer> answers;
  ready.take_all([&answers](const auto&, auto group) {
    answers.push_back(std::move(group.at(0)));
  });
  CAF_REQUIRE_EQUAL(answers.size(), 2u);
  CAF_CHECK(answers[0].id == write.op.id && answers[0].contested);
  CAF_CHECK(answers[0].kind == answer_kind::durable);
  CAF_CHECK(answers[1].kind == answer_kind::record);
  CAF_CHECK_EQUAL(durability.unflushed_bytes(), 0u);
}

CAF_TEST(a slow flush fails an expired read but acknowledges a write) {
  durability.written(1, 7, 10);
  respond(7, answer_kind::record);
  respond(7);
  pass_ms(2'000);
  durability.flushed(1, ready);
  auto answers = take_ready();
  CAF_CHECK(answers.at(0).code == errc::deadline_expired);
  CAF_CHECK(answers.at(1).kind == answer_kind::durable);
}

CAF_TEST(a flush is requested once and reported until it completes) {
  durability.request_flush(1);
  durability.request_flush(1);
  CAF_CHECK_EQUAL(flush_requests.size(), 1u);
  CAF_CHECK(node->disk.unflushed_since_us[0] == now_us);
  durability.flushed(1, ready);
  CAF_CHECK(node->disk.unflushed_since_us[0] == 0);
}

CAF_TEST(callbacks run once their commit is on disk) {
  size_t calls = 0;
  for (size_t i = 0; i <= durability_queue::max_callbacks; ++i)
    durability.after_flush(i, [&calls] {
      ++calls;
    });
  CAF_CHECK_EQUAL(calls, 1u);
  CAF_CHECK(durability.is_congested());
  durability.flushed(2, ready);
  CAF_CHECK_EQUAL(calls, 3u);
  CAF_CHECK(!durability.is_congested());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace durability_queue_test
