// The coordinator's gets: what they answer, and what they repair and share.

#define CAF_SUITE actors.coordinator_get

#include "covey/tests/actors/coordinator/get_fixture.hpp"

#include <set>

namespace coordinator_get_test {

using namespace covey;
using level = core::consistency_level;

namespace {

struct fixture : test::get_fixture {
  /// `next` answers with the digest of `bytes`.
  void digest(const replica_op& op, const std::string& bytes) {
    replica_answer a;
    a.id = op.id;
    a.kind = answer_kind::digest;
    a.digest = core::version_hash(*core::decode_record(bytes));
    reply(next, std::move(a));
  }
};

using values = std::vector<std::string>;

} // namespace

CAF_TEST_FIXTURE_SCOPE(coordinator_get_tests, fixture)

CAF_TEST(gets of all keys prefer the same replica) {
  for (size_t i = 0; i < 20; ++i)
    submit(
      at(request(client_verb::get, key_at_home("default", i)), level::quorum));
  CAF_CHECK_EQUAL(asked(1), 20u);
  CAF_CHECK_EQUAL(asked(2), 0u);
}

CAF_TEST(a key that no home has is found to have no values) {
  submit(get());
  reply(0, take(0), answer_kind::record);
  reply(next, take(next), answer_kind::record);
  CAF_REQUIRE(answered(errc::none));
  CAF_CHECK(client.answers[0].values.empty());
  CAF_CHECK(client.answers[0].context.empty());
}

CAF_TEST(differing records are merged and repaired before the answer) {
  submit(get());
  reply(0, take(0), answer_kind::record, x);
  reply(next, take(next), answer_kind::record, y);
  CAF_CHECK(client.answers.empty());
  auto here = take(0);
  auto there = take(next);
  CAF_CHECK(here.verb() == replica_verb::write);
  CAF_CHECK_EQUAL(here.payload(), record_of({{7, 1}, {8, 1}}));
  CAF_CHECK_EQUAL(here.payload(), there.payload());
  reply(next, there, answer_kind::durable);
  CAF_CHECK(client.answers.empty());
  reply(0, here, answer_kind::durable);
  CAF_REQUIRE(answered(errc::none));
  CAF_CHECK_EQUAL(client.answers[0].values, (values{"v7", "v8"}));
  CAF_CHECK_EQUAL(node->worker.counters.repairs, 2u);
}

CAF_TEST(only the home that lacks something is repaired) {
  submit(get());
  reply(0, take(0), answer_kind::record, x);
  reply(next, take(next), answer_kind::record);
  CAF_CHECK_EQUAL(asked(0), 0u);
  CAF_CHECK(take(next).payload() == x);
}

CAF_TEST(a home that has no room for its answer is replaced by the next) {
  submit(get());
  reply(0, take(0), answer_kind::record, x);
  refuse(next, take(next), errc::overloaded);
  CAF_CHECK(client.answers.empty());
  reply(last, take(last), answer_kind::record, x);
  CAF_CHECK(answered(errc::none));
}

CAF_TEST(when homes have no room for their answers a get is overloaded) {
  submit(get());
  reply(0, take(0), answer_kind::record, x);
  refuse(next, take(next), errc::overloaded);
  refuse(last, take(last), errc::overloaded);
  CAF_REQUIRE(answered(errc::overloaded));
  CAF_CHECK(!client.answers[0].text.empty());
}

CAF_TEST(without room in this node a get asks nobody else) {
  node->worker.answers = std::make_shared<core::answer_budget>(10);
  core::answer_charge others{node->worker.answers, 10};
  submit(get());
  auto there = take(next);
  refuse(0, take(0), errc::overloaded);
  CAF_CHECK(answered(errc::overloaded));
  CAF_CHECK_EQUAL(asked(), 0u);
  reply(next, there, answer_kind::record, x);
  CAF_CHECK_EQUAL(client.answers.size(), 1u);
  CAF_CHECK_EQUAL(node->worker.answers->held(), 10u);
}

CAF_TEST(records count until the get is done and values until they are sent) {
  submit(get());
  for (auto m : {core::member_index{0}, next}) {
    replica_answer a;
    a.id = take(m).id;
    a.kind = answer_kind::record;
    a.bytes = x;
    a.charge = {node->worker.answers, x.size()};
    if (m != 0)
      CAF_CHECK_EQUAL(node->worker.answers->held(), 2 * x.size());
    reply(m, std::move(a));
  }
  CAF_REQUIRE(answered(errc::none));
  CAF_CHECK_EQUAL(client.answers[0].charge.bytes(), 2u);
  CAF_CHECK_EQUAL(node->worker.answers->held(), 2u);
}

CAF_TEST(the context of a get covers all that was merged) {
  submit(get());
  reply(0, take(0), answer_kind::record, x);
  reply(next, take(next), answer_kind::record, y);
  reply(0, take(0), answer_kind::durable);
  reply(next, take(next), answer_kind::durable);
  CAF_REQUIRE(answered(errc::none));
  auto token = token_of(client.answers[0].context, "k");
  CAF_REQUIRE(token);
  CAF_CHECK(token->seen.covers(core::dot{7, 1}));
  CAF_CHECK(token->seen.covers(core::dot{8, 1}));
  CAF_CHECK(!token_of(client.answers[0].context, "another"));
}

CAF_TEST(a disk that fails here is not an absent key) {
  submit(get());
  refuse(0, take(0), errc::storage_failed);
  CAF_CHECK_EQUAL(asked(last), 1u);
  reply(next, take(next), answer_kind::record, x);
  reply(last, take(last), answer_kind::record, x);
  CAF_REQUIRE(answered(errc::none));
  CAF_CHECK_EQUAL(client.answers[0].values, values{"v7"});
}

CAF_TEST(a record that cannot be read counts as a failure) {
  submit(get());
  reply(next, take(next), answer_kind::record, "garbage");
  CAF_CHECK_EQUAL(asked(last), 1u);
}

CAF_TEST(when too many homes fail the quorum is not met) {
  submit(get());
  reply(0, take(0), answer_kind::record, x);
  refuse(next, take(next), errc::timed_out);
  refuse(last, take(last), errc::storage_failed);
  CAF_REQUIRE(answered(errc::quorum_not_met));
  CAF_CHECK(!client.answers[0].maybe_written);
  CAF_CHECK_EQUAL(client.answers[0].answered, 1u);
}

CAF_TEST(at its deadline a get has timed out) {
  submit(get());
  reply(0, take(0), answer_kind::record, x);
  auto late = take(next);
  tick_after_ms(1000);
  CAF_REQUIRE(answered(errc::timed_out));
  CAF_CHECK(!client.answers[0].maybe_written);
  CAF_CHECK_EQUAL(client.answers[0].answered, 1u);
  reply(next, late, answer_kind::record, x);
  CAF_CHECK_EQUAL(client.answers.size(), 1u);
}

CAF_TEST(deleted and expired values are not shown but stay in the context) {
  submit(get(level::one));
  reply(0, take(0), answer_kind::record, record_of({{7, 1}}, true));
  CAF_REQUIRE(answered(errc::none));
  CAF_CHECK(client.answers[0].values.empty());
  CAF_CHECK(!client.answers[0].context.empty());
  auto now_ms = now_us / 1000;
  for (auto expiry : {now_ms, now_ms + 1}) {
    client.answers.clear();
    submit(get(level::one));
    reply(0, take(0), answer_kind::record, record_of({{7, 1}}, false, expiry));
    CAF_REQUIRE(answered(errc::none));
    CAF_CHECK_EQUAL(client.answers[0].values.size(), expiry - now_ms);
  }
}

CAF_TEST(all homes but the first are asked for digests if records are large) {
  submit(get());
  auto here = take(0);
  CAF_CHECK_EQUAL(here.as<replica_read>().digest_number, 0u);
  auto there = take(next);
  CAF_CHECK_EQUAL(there.as<replica_read>().digest_number,
                  core::version_hash_number);
  CAF_CHECK_EQUAL(there.as<replica_read>().digest_above,
                  config.digest_above_bytes);
  CAF_CHECK(there.as<replica_read>().flushed);
  reply(0, here, answer_kind::record, x);
  digest(there, x);
  CAF_REQUIRE(answered(errc::none));
  CAF_CHECK_EQUAL(client.answers[0].values, values{"v7"});
}

CAF_TEST(a digest that differs has the record read from that home) {
  submit(get());
  reply(0, take(0), answer_kind::record, x);
  digest(take(next), y);
  auto there = take(next);
  CAF_CHECK(there.verb() == replica_verb::read);
  CAF_CHECK_EQUAL(there.as<replica_read>().digest_number, 0u);
  CAF_CHECK(there.as<replica_read>().flushed);
  CAF_CHECK_EQUAL(node->worker.counters.digest_misses, 1u);
  reply(next, there, answer_kind::record, y);
  reply(0, take(0), answer_kind::durable);
  reply(next, take(next), answer_kind::durable);
  CAF_REQUIRE(answered(errc::none));
  CAF_CHECK_EQUAL(client.answers[0].values, (values{"v7", "v8"}));
}

CAF_TEST(gets of a key that come together share their reads) {
  auto first = get();
  auto second = get();
  tell(aut, client_ops{client.handle, {first, second}});
  CAF_CHECK_EQUAL(asked(), 2u);
  reply(0, take(0), answer_kind::record, x);
  reply(next, take(next), answer_kind::record, x);
  CAF_REQUIRE_EQUAL(client.answers.size(), 2u);
  std::set<uint64_t> ids{client.answers[0].id, client.answers[1].id};
  CAF_CHECK(ids == (std::set<uint64_t>{first.id, second.id}));
  for (const auto& a : client.answers)
    CAF_CHECK_EQUAL(a.values, values{"v7"});
  CAF_CHECK_EQUAL(node->worker.counters.joined_gets, 1u);
}

CAF_TEST(a get does not share reads of another level or that were sent) {
  tell(aut, client_ops{client.handle, {get(), get(level::all)}});
  CAF_CHECK_EQUAL(asked(), 5u);
  submit(get());
  CAF_CHECK_EQUAL(asked(), 7u);
  CAF_CHECK_EQUAL(node->worker.counters.joined_gets, 0u);
}

CAF_TEST(a get that shares reads fails with them) {
  tell(aut, client_ops{client.handle, {get(), get()}});
  refuse(0, take(0), errc::storage_failed);
  refuse(next, take(next), errc::storage_failed);
  CAF_REQUIRE_EQUAL(client.answers.size(), 2u);
  CAF_CHECK(client.answers[0].code == errc::quorum_not_met);
  CAF_CHECK(client.answers[1].code == errc::quorum_not_met);
}

CAF_TEST(a get that shares reads keeps its own deadline) {
  auto shorter = get();
  shorter.deadline_us -= 500'000;
  tell(aut, client_ops{client.handle, {get(), shorter}});
  auto here = take(0);
  auto there = take(next);
  tick_after_ms(500);
  CAF_REQUIRE(answered(errc::timed_out));
  CAF_CHECK_EQUAL(client.answers[0].id, shorter.id);
  client.answers.clear();
  reply(0, here, answer_kind::record, x);
  reply(next, there, answer_kind::record, x);
  CAF_CHECK(answered(errc::none));
}

CAF_TEST(a get reads for itself when those whose reads it shares give up) {
  auto longer = get();
  longer.deadline_us += 500'000;
  tell(aut, client_ops{client.handle, {get(), longer}});
  take(0);
  take(next);
  tick_after_ms(1000);
  CAF_REQUIRE(answered(errc::timed_out));
  size_t again = 0;
  for (auto* home : homes)
    for (auto& op : home->ops)
      if (op.deadline_us == longer.deadline_us)
        ++again;
  CAF_CHECK_EQUAL(again, 2u);
}

CAF_TEST(a get that comes to read for itself is as patient as a new one) {
  auto longer = get(core::consistency_level::one);
  longer.deadline_us += 500'000;
  tell(aut,
       client_ops{client.handle, {get(core::consistency_level::one), longer}});
  CAF_CHECK_EQUAL(node->worker.counters.joined_gets, 1u);
  for (auto i = 0; i < 9; ++i)
    tick_after_ms(100);
  for (auto* home : homes)
    home->ops.clear();
  tick_after_ms(100);
  CAF_REQUIRE(answered(errc::timed_out));
  CAF_CHECK_EQUAL(asked(), 1u);
  tick_after_ms(100);
  CAF_CHECK_EQUAL(asked(), 2u);
}

CAF_TEST(a home is given one repair of a version at a time) {
  for (int i = 0; i < 2; ++i)
    submit(get());
  for (auto m : {core::member_index{0}, next}) {
    auto ops = std::move(homes[m]->ops);
    homes[m]->ops.clear();
    CAF_REQUIRE_EQUAL(ops.size(), 2u);
    for (auto& op : ops)
      reply(m, op, answer_kind::record, m == 0 ? x : std::string{});
  }
  auto written = take(next);
  CAF_CHECK(written.verb() == replica_verb::write);
  CAF_CHECK(client.answers.empty());
  reply(next, written, answer_kind::durable);
  CAF_CHECK_EQUAL(client.answers.size(), 2u);
  CAF_CHECK_EQUAL(node->worker.counters.repairs, 1u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace coordinator_get_test
