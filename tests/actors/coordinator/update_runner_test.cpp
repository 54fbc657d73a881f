// The update runner, driven directly: the test plays the router and replicas.

#define CAF_SUITE actors.update_runner

#include "covey/actors/coordinator/update_runner.hpp"
#include "covey/messages/request_table.hpp"
#include "covey/tests/actors/fixture.hpp"

namespace update_runner_test {

using namespace covey;

namespace {

constexpr uint64_t timeout_us = 3'000'000;

using operations = std::vector<addressed_op>;

struct fixture : test::node_fixture {
  fixture() {
    route.view = view;
    route.replicas = homes_of("default", "k");
    route.plan.need = *core::requirement_of(
      {core::consistency_level::quorum, 0}, {"a", "a", "a"}, "a");
    route.plan.reachable = core::first_homes(3);
  }
  /// Submits a transaction of `steps` increments, or one plain increment.
  void submit(uint64_t id, const std::string& key = "k", size_t steps = 1) {
    auto body = std::make_shared<core::key_transaction>();
    body->steps.assign(steps, {"incr", key});
    core::update_command command;
    if (steps > 1)
      command.kind = core::update_kind::transaction;
    command.body = std::move(body);
    command.deadline_us = now_us + timeout_us;
    update_client client;
    client.id = id;
    client.keyspace = core::keyspace_id("default");
    client.key = key;
    runner.submit(std::move(client), std::move(command));
  }
  bool advance() {
    route.plan.date_us = now_us;
    return runner.advance(*view, [this](const auto&...) {
      return route;
    });
  }
  /// Advances, and takes the operations: `count` of type `Body` and no others.
  template <class Body>
  operations sent(size_t count) {
    advance();
    auto all = runner.take_operations();
    CAF_REQUIRE_EQUAL(all.size(), count);
    for (const auto& x : all)
      CAF_REQUIRE(x.op.is<Body>());
    return all;
  }
  void reply(const addressed_op& x, answer_kind kind) {
    replica_answer a;
    a.id = x.op.id;
    a.kind = kind;
    runner.on_answer(x.to, a);
  }
  void refuse(const addressed_op& x, errc code, uint64_t stamp = 0) {
    auto a = refusal(x.op.id, code);
    a.stamp = stamp;
    runner.on_answer(x.to, a);
  }
  void reply_by_quorum(const operations& xs, answer_kind kind) {
    reply(xs[0], kind);
    reply(xs[1], kind);
  }
  /// Runs a round on an absent key as far as its accepts.
  operations propose() {
    reply_by_quorum(sent<replica_prepare>(3), answer_kind::record);
    return sent<replica_accept>(3);
  }
  std::vector<finished_update> finished(size_t count) {
    auto all = runner.take_finished();
    CAF_REQUIRE_EQUAL(all.size(), count);
    return all;
  }
  void tick_after(uint64_t us) {
    now_us += us;
    runner.tick();
  }

  update_route route;
  update_runner runner{node, {}, 1};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(update_runner_tests, fixture)

CAF_TEST(a command finishes when a quorum has stored its proposal) {
  submit(7);
  auto accepts = propose();
  CAF_CHECK(update_runner::owns(accepts[0].op.id));
  CAF_CHECK(!update_runner::owns(ticket{}.pack()));
  reply(accepts[0], answer_kind::durable);
  finished(0);
  reply(accepts[1], answer_kind::durable);
  auto done = finished(1)[0];
  CAF_CHECK_EQUAL(done.client.id, 7u);
  CAF_CHECK(done.answer.code == errc::none);
  CAF_CHECK(done.answer.reply == core::encode(core::reply::integer(1)));
  CAF_CHECK(done.record && *done.record == accepts[0].op.payload());
}

CAF_TEST(commands share a round only if they have the same key) {
  submit(1);
  submit(2);
  reply_by_quorum(propose(), answer_kind::durable);
  auto done = finished(2);
  CAF_CHECK_EQUAL(done[1].client.id, 2u);
  CAF_CHECK(done[1].answer.reply == core::encode(core::reply::integer(2)));
  submit(3, "a");
  submit(4, "b");
  auto prepares = sent<replica_prepare>(6);
  CAF_CHECK_NOT_EQUAL(prepares[0].op.id, prepares[3].op.id);
}

CAF_TEST(a late promise does not count against the proposal) {
  submit(1);
  auto prepares = sent<replica_prepare>(3);
  reply_by_quorum(prepares, answer_kind::record);
  auto accepts = sent<replica_accept>(3);
  reply(prepares[2], answer_kind::record);
  reply(accepts[2], answer_kind::durable);
  reply(accepts[0], answer_kind::durable);
  CAF_CHECK(finished(1)[0].answer.code == errc::none);
}

CAF_TEST(a conflict starts a higher round that ignores earlier responses) {
  submit(1);
  auto first = sent<replica_prepare>(3);
  auto rival = now_us + 500;
  refuse(first[2], errc::ballot_too_low, rival);
  for (const auto& x : runner.take_operations())
    CAF_CHECK(x.op.is<replica_release>());
  auto second = sent<replica_prepare>(3);
  CAF_CHECK_GREATER(second[0].op.as<round_step>().ballot, rival);
  reply_by_quorum(first, answer_kind::record);
  sent<replica_accept>(0);
  reply_by_quorum(second, answer_kind::record);
  sent<replica_accept>(3);
}

CAF_TEST(a routing error fails the command unless a replica is expected) {
  route.code = errc::unavailable;
  route.text = "too few replicas";
  route.may_recover = true;
  submit(1);
  sent<replica_prepare>(0);
  finished(0);
  route.may_recover = false;
  tick_after(1000);
  sent<replica_prepare>(0);
  auto a = finished(1)[0].answer;
  CAF_CHECK(a.code == errc::unavailable && !a.maybe_written);
  CAF_CHECK_EQUAL(a.text, route.text);
}

CAF_TEST(a timeout has an unknown outcome only after a proposal) {
  submit(1);
  sent<replica_prepare>(3);
  tick_after(timeout_us);
  sent<replica_release>(3);
  auto before = finished(1)[0].answer;
  CAF_CHECK(before.code == errc::unavailable && !before.maybe_written);
  submit(2);
  propose();
  tick_after(timeout_us);
  auto after = finished(1)[0].answer;
  CAF_CHECK(after.code == errc::timed_out && after.maybe_written);
}

CAF_TEST(a command that every full disk refuses was not applied) {
  submit(1);
  auto accepts = propose();
  for (const auto& x : accepts)
    refuse(x, errc::disk_full);
  auto a = finished(1)[0].answer;
  CAF_CHECK(a.code == errc::disk_full && !a.maybe_written);
  CAF_CHECK(a.text.find(view->at(accepts[2].to).name) != std::string::npos);
}

CAF_TEST(a round that loses its quorum is retried after a tick) {
  submit(1);
  sent<replica_prepare>(3);
  runner.on_disconnect(1);
  sent<replica_release>(0);
  runner.on_disconnect(2);
  sent<replica_release>(3);
  tick_after(1000);
  sent<replica_prepare>(3);
  finished(0);
}

CAF_TEST(a replica that misses the proposal gets a release and a hint) {
  submit(1);
  auto accepts = propose();
  reply_by_quorum(accepts, answer_kind::durable);
  sent<replica_hint>(0);
  tick_after(lagging_replicas::timeout_us);
  auto ops = runner.take_operations();
  CAF_REQUIRE_EQUAL(ops.size(), 2u);
  CAF_CHECK(ops[0].op.is<replica_release>() && ops[0].to == accepts[2].to);
  CAF_CHECK(ops[1].op.as<replica_hint>().hint_for
            == view->at(accepts[2].to).id);
}

CAF_TEST(a long transaction pauses between slices) {
  size_t steps = 0;
  auto slow = *node->procedures->find("incr");
  slow.on_value = [&, fast = slow.on_value](const core::command_call& call) {
    ++steps;
    now_us += 1000;
    return fast(call);
  };
  core::procedure_table procedures;
  procedures.add(slow);
  node->procedures = &procedures;
  submit(1, "k", 10);
  reply_by_quorum(sent<replica_prepare>(3), answer_kind::record);
  CAF_CHECK(advance());
  auto first_slice = steps;
  CAF_CHECK_LESS(first_slice, 10u);
  CAF_CHECK(!advance());
  CAF_CHECK_EQUAL(steps, first_slice);
  now_us += update_runner::pause_us;
  sent<replica_accept>(3);
  CAF_CHECK_EQUAL(steps, 10u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace update_runner_test
