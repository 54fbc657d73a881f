// The parts of the anti-entropy actor, each without the others.

#define CAF_SUITE actors.repair_parts

#include "covey/actors/repair/manual_repair.hpp"
#include "covey/actors/repair/repair_responder.hpp"
#include "covey/tests/actors/repair/exchange_fixture.hpp"

namespace repair_parts_test {

using namespace covey;

namespace {

/// The parts run as n2 inside a played actor, and have a link to n1.
struct fixture : test::exchange_fixture {
  fixture() {
    swallows = true;
    cx.links.resize(3);
    cx.links[0] = keep(sys.spawn([this](exchange_link_actor::pointer link) {
      return play_link(link, 1);
    }));
    cx.connected = {0};
    settle();
  }
  /// Also clears the actor's execution unit, which dangles once it has run.
  void settle(uint64_t ms = 0) {
    pass_ms(ms);
    cx.self->context(nullptr);
  }
  const std::string& last_sent() {
    settle();
    CAF_REQUIRE(!nodes[1].frames.empty());
    return nodes[1].frames.back().message;
  }
  /// The responder's code for a question or a start of session `id`.
  errc code_for(uint64_t id, bool begins) {
    exchange_ask in{id, begins, group, tree_number, view->id(), {}};
    in.question.ranges.resize(begins ? 0 : 1);
    responder.take(0, in);
    return parse_exchange_answer(last_sent()).value().code;
  }
  static wire::RepairRequest ten_slots() {
    wire::RepairRequest result;
    result.set_run(1);
    result.set_last_slot(9);
    return result;
  }

  repair_context cx{
    {1, view},
    static_cast<anti_entropy_actor::pointer>(
      caf::actor_cast<caf::abstract_actor*>(play_anti_entropy().handle)),
    config,
    node,
    {{nodes[1].trees}, {nodes[1].shard->handle}, {nodes[1].replica}, {}}};
  purge_driver purge{cx.self, {}, cx.node, cx.with.shards, view};
  repair_responder responder{cx, purge};
  core::repair_task task{{group, 0}, core::repair_reason::periodic, {3, 4}};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(repair_parts_tests, fixture)

CAF_TEST(a connected peer is reachable only while it is up and not stalled) {
  auto see = [&](core::health state, bool stalled, bool full) {
    auto next = std::make_shared<core::liveness_view>();
    auto& peer = next->members.emplace_back();
    peer.state = state;
    peer.stalled = stalled;
    peer.disk_full = full;
    cx.see(next);
    CAF_CHECK_EQUAL(cx.full.count(0) != 0, full);
    return cx.reachable(0);
  };
  CAF_CHECK(!see(core::health::suspect, false, true));
  CAF_CHECK(!see(core::health::up, true, false));
  CAF_CHECK(see(core::health::up, false, true));
  CAF_CHECK(!cx.reachable(2));
}

CAF_TEST(the responder serves only the latest session until it times out) {
  CAF_CHECK(code_for(5, false) == errc::unavailable);
  CAF_CHECK(code_for(5, true) == errc::none);
  CAF_CHECK(code_for(7, true) == errc::none);
  CAF_CHECK(code_for(5, false) == errc::unavailable);
  CAF_CHECK(code_for(7, false) == errc::none);
  settle(config.session_ms);
  responder.tick();
  CAF_CHECK(code_for(7, false) == errc::unavailable);
}

CAF_TEST(the responder records slots as of the start of the session) {
  auto began_us = now_us / 1'000'000 * 1'000'000;
  code_for(5, true);
  settle(3'000);
  CAF_CHECK(!responder.take(0, exchange_end{7, {{0, 9}}, true, {}}));
  CAF_CHECK(responder.take(0, exchange_end{5, {{3, 4}}, true, {}}));
  CAF_CHECK_EQUAL(cx.compared.began_us(group, 0, 4), began_us);
  CAF_CHECK_EQUAL(cx.compared.began_us(group, 0, 5), 0u);
  CAF_CHECK(code_for(5, false) == errc::unavailable);
}

CAF_TEST(a session starts only with a timely and compatible peer) {
  repair_session session{cx, 5, task};
  CAF_CHECK(parse_exchange_ask(last_sent()).value().begins);
  CAF_CHECK(session.tick());
  settle(config.exchange.patience_ms);
  CAF_CHECK(!session.tick());
  exchange_answer answer{5, errc::none, tree_number + 1, {}};
  CAF_CHECK(session.take(answer, 0) == errc::wrong_cluster);
  answer.tree_number = tree_number;
  CAF_REQUIRE(session.take(answer, 0) == errc::none);
  size_t own_questions = 0;
  session.pump([&](const core::exchange_question&) {
    ++own_questions;
  });
  CAF_CHECK_EQUAL(own_questions, 1u);
  CAF_CHECK(!parse_exchange_ask(last_sent()).value().begins);
  session.finish(false);
  CAF_CHECK(parse_exchange_end(last_sent()).value().over);
  CAF_CHECK_EQUAL(node->worker.counters.exchanges.load(), 0u);
}

CAF_TEST(a manual repair retries a busy peer and skips an absent one) {
  manual_repair repair{cx, ten_slots()};
  repair_session busy{cx, 5, repair.next().value()};
  repair.ended(busy, errc::overloaded);
  CAF_CHECK(!repair.next());
  settle(config.retry_ms);
  CAF_CHECK(repair.next().value().slots == busy.task.slots);
  while (auto next = repair.next())
    repair.ended(repair_session{cx, 7, *next}, errc::none);
  CAF_CHECK(!repair.poll().done());
  settle(config.command_patience_ms);
  CAF_CHECK(repair.is_abandoned());
  CAF_CHECK(!repair.next());
  auto reply = repair.poll();
  CAF_CHECK(!repair.is_abandoned());
  CAF_CHECK(reply.done());
  CAF_REQUIRE(reply.skipped_size() > 0);
  for (const auto& name : reply.skipped())
    CAF_CHECK_EQUAL(name, "n3");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace repair_parts_test
