// Read-modify-write at the coordinator: routing, levels, hints and errors.

#define CAF_SUITE actors.coordinator_update

#include "covey/core/values/reply.hpp"
#include "covey/tests/actors/coordinator/coordinator_fixture.hpp"

namespace coordinator_update_test {

using namespace covey;

namespace {

struct fixture : test::coordinator_fixture {
  client_op append() {
    auto op
      = request(client_verb::put, "k", core::encode({"append", "k", "!"}));
    const auto put = op.as<client_put>();
    op.body = client_mutate{put, put.value, nullptr, {}};
    return op;
  }
  void promise_all() {
    for (const auto& [m, op] :
         {std::pair{0, take(0)}, {1, take(1)}, {2, take(2)}}) {
      CAF_CHECK(op.verb() == replica_verb::prepare);
      reply(m, op, answer_kind::record, record_of({{7, 1}}));
    }
  }
  std::string answer(size_t i) const {
    CAF_REQUIRE(client.answers.size() > i);
    CAF_CHECK(client.answers[i].code == errc::none);
    CAF_CHECK(client.answers[i].verb == client_verb::put);
    auto x = core::decode_reply(client.answers[i].reply);
    CAF_REQUIRE(x.has_value());
    return std::to_string(x->number) + x->text;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(coordinator_update_tests, fixture)

CAF_TEST(level ONE still needs a quorum) {
  submit(at(append(), core::consistency_level::one));
  promise_all();
  reply(0, take(0), answer_kind::durable);
  CAF_CHECK(client.answers.empty());
  reply(1, take(1), answer_kind::durable);
  CAF_CHECK_EQUAL(answer(0), "3");
}

CAF_TEST(a level above a quorum is honoured) {
  submit(at(append(), core::consistency_level::three));
  promise_all();
  reply(0, take(0), answer_kind::durable);
  reply(1, take(1), answer_kind::durable);
  CAF_CHECK(client.answers.empty());
  reply(2, take(2), answer_kind::durable);
  CAF_CHECK_EQUAL(answer(0), "3");
}

CAF_TEST(a replica that misses the proposal gets a hint) {
  submit(append());
  promise_all();
  reply(0, take(0), answer_kind::durable);
  reply(1, take(1), answer_kind::durable);
  refuse(2, take(2), errc::connection_lost);
  auto hint = take(0);
  CAF_CHECK(hint.verb() == replica_verb::hint);
  CAF_CHECK(hint.as<missed_write>().hint_for == node->newest_view()->at(2).id);
  CAF_CHECK(take(2).verb() == replica_verb::release);
}

CAF_TEST(a failure after the proposal is unknown) {
  submit(append());
  promise_all();
  for (core::member_index m : {1, 2})
    refuse(m, take(m), errc::storage_failed);
  CAF_REQUIRE_EQUAL(client.answers.size(), 1u);
  CAF_CHECK(client.answers[0].code == errc::timed_out);
  CAF_CHECK(client.answers[0].maybe_written);
}

CAF_TEST(a proposal that every replica refuses for space is not applied) {
  submit(append());
  promise_all();
  for (core::member_index m : {0, 1, 2})
    refuse(m, take(m), errc::disk_full);
  CAF_REQUIRE_EQUAL(client.answers.size(), 1u);
  CAF_CHECK(client.answers[0].code == errc::disk_full);
  CAF_CHECK(!client.answers[0].maybe_written);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace coordinator_update_test
