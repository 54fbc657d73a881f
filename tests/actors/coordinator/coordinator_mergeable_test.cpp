// Writes in mergeable keyspaces: the read before them, and no second attempt.

#define CAF_SUITE actors.coordinator_mergeable

#include "covey/core/values/reply.hpp"
#include "covey/tests/actors/coordinator/coordinator_fixture.hpp"

namespace coordinator_mergeable_test {

using namespace covey;

namespace {

struct fixture : test::coordinator_fixture {
  fixture() {
    auto next = next_view([](core::epoch& e) {
      for (auto& ks : e.keyspaces)
        ks.policy = core::conflict_policy::mergeable;
    });
    tell(aut, view_atom::value, std::move(next));
  }
  client_op increment(const std::string& key = "k",
                      const std::string& keyspace = "default") {
    auto op
      = request(client_verb::put, key, core::encode({"incr", key}), keyspace);
    const auto put = op.as<client_put>();
    op.body = client_mutate{put, put.value, nullptr, {}};
    return op;
  }
  /// The one of n2 and n3 that has an operation waiting.
  core::member_index busy_peer() const {
    CAF_REQUIRE_EQUAL(asked(), 1U);
    return asked(1) == 1 ? 1 : 2;
  }
  static core::member_index other_than(core::member_index peer) {
    return static_cast<core::member_index>(3 - peer);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(coordinator_mergeable_tests, fixture)

CAF_TEST(a write at ONE reads no other replica) {
  submit(at(increment(), core::consistency_level::one));
  CAF_CHECK_EQUAL(asked(), 1U);
  CAF_CHECK(take(0).as<replica_edit>().records.empty());
}

CAF_TEST(a slow read is hedged and its late response changes nothing) {
  submit(increment());
  auto slow = busy_peer();
  auto late_read = take(slow);
  tick_after_ms(config.patience_us / 1000);
  auto fast = other_than(slow);
  reply(fast, take(fast), answer_kind::record, "theirs");
  auto edit = take(0);
  CAF_CHECK(edit.as<replica_edit>().records
            == std::vector<std::string>{"theirs"});
  commit(edit);
  reply(slow, late_read, answer_kind::record, "late");
  reply(0, edit, answer_kind::durable);
  CAF_CHECK(client.answers.empty());
  reply(slow, take(slow), answer_kind::durable);
  CAF_CHECK(answered(errc::none));
}

CAF_TEST(nothing is written if the read misses its level) {
  submit(increment());
  down(1);
  down(2);
  CAF_REQUIRE(answered(errc::unavailable));
  CAF_CHECK(!client.answers[0].maybe_written);
  CAF_CHECK_EQUAL(asked(0), 0U);
}

CAF_TEST(a retry of a write that may have been applied is refused) {
  auto op = increment();
  op.as<client_write>().repeated = true;
  submit(op);
  CAF_REQUIRE(answered(errc::timed_out));
  CAF_CHECK(client.answers[0].maybe_written);
  CAF_CHECK_EQUAL(asked(), 0U);
}

CAF_TEST(
  a forwarded write goes to a second replica only if it was not applied) {
  submit(increment(key_elsewhere("pair"), "pair"));
  auto first = busy_peer();
  auto forward = take(first);
  tick_after_ms(2 * config.patience_us / 1000);
  CAF_CHECK_EQUAL(asked(), 0U);
  refuse(first, forward, errc::overloaded);
  CAF_CHECK_EQUAL(busy_peer(), other_than(first));
}

CAF_TEST(a forwarded write whose connection breaks has an unknown outcome) {
  submit(increment(key_elsewhere("pair"), "pair"));
  auto first = busy_peer();
  take(first);
  down(first);
  CAF_REQUIRE(answered(errc::connection_lost));
  CAF_CHECK(client.answers[0].maybe_written);
  CAF_CHECK_EQUAL(asked(), 0U);
}

CAF_TEST(a full disk still executes a DEL) {
  node->disk.full = true;
  auto op = at(increment(), core::consistency_level::one);
  op.as<client_mutate>().command = core::encode({"del", "k"});
  submit(op);
  CAF_CHECK(take(0).is<replica_edit>());
}

CAF_TEST(a replica whose disk is in doubt forwards its writes) {
  node->disk.doubt.resume(node->wall_us());
  submit(at(increment(), core::consistency_level::one));
  auto peer = busy_peer();
  CAF_CHECK(take(peer).is<replica_forward>());
}

CAF_TEST(a write is forwarded if the doubt arises before the shard has it) {
  submit(at(increment(), core::consistency_level::one));
  refuse(0, take(0), errc::disk_lost);
  auto peer = busy_peer();
  CAF_CHECK(take(peer).is<replica_forward>());
}

CAF_TEST(a disk in doubt takes no write when it is the only replica left) {
  node->disk.doubt.resume(node->wall_us());
  down(1);
  down(2);
  submit(at(increment(), core::consistency_level::one));
  CAF_REQUIRE(answered(errc::disk_lost));
  CAF_CHECK(!client.answers[0].maybe_written);
  CAF_CHECK_EQUAL(asked(), 0U);
}

CAF_TEST(a peer in doubt does not count in the read before an increment) {
  down(2);
  submit(increment());
  refuse(1, take(1), errc::disk_lost);
  CAF_REQUIRE_EQUAL(client.answers.size(), 1U);
  CAF_CHECK(client.answers[0].code != errc::none);
  CAF_CHECK_EQUAL(asked(), 0U);
}

CAF_TEST(a put fails if no replica can replace the peer in doubt) {
  down(2);
  submit(request(client_verb::put, "k", "value"));
  refuse(1, take(1), errc::disk_lost);
  CAF_REQUIRE_EQUAL(client.answers.size(), 1U);
  CAF_CHECK(client.answers[0].code != errc::none);
  CAF_CHECK(!client.answers[0].maybe_written);
  CAF_CHECK_EQUAL(asked(), 0U);
}

CAF_TEST(a put reads another replica in place of the peer in doubt) {
  submit(request(client_verb::put, "k", "value"));
  auto doubted = busy_peer();
  refuse(doubted, take(doubted), errc::disk_lost);
  auto other = other_than(doubted);
  reply(other, take(other), answer_kind::record);
  CAF_CHECK(take(0).is<replica_edit>());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace coordinator_mergeable_test
