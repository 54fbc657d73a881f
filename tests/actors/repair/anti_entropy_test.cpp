// Two nodes compare their replicas; the test plays shards, replicas and links.

#define CAF_SUITE actors.anti_entropy

#include "covey/actors/node/disk_trust.hpp"
#include "covey/core/leaderless/repair/purge.hpp"
#include "covey/tests/actors/repair/exchange_fixture.hpp"

namespace anti_entropy_test {

using namespace covey;

namespace {

using fixture = test::exchange_fixture;

} // namespace

CAF_TEST_FIXTURE_SCOPE(anti_entropy_tests, fixture)

CAF_TEST(replicas become equal in time and both nodes know since when) {
  for (int i = 0; i < 30; ++i) {
    nodes[0].records.put("a" + std::to_string(i), fresh(1));
    nodes[1].records.put("b" + std::to_string(i), fresh(2));
    nodes[i % 2].records.put("both", fresh(1 + i % 2), false);
  }
  auto before = now_us;
  start();
  run_ms(2 * config.interval_ms);
  CAF_CHECK(equal());
  CAF_CHECK_EQUAL(nodes[0].records.rows.size(), 61u);
  const auto& c = nodes[0].context->worker.counters;
  CAF_CHECK_EQUAL(c.exchange_sent + c.exchange_fetched, 62u);
  for (size_t m = 0; m < 2; ++m) {
    const auto& known = nodes[m].context->statistics.peers[1 - m];
    CAF_CHECK(known.shares_slots);
    CAF_CHECK(known.compared_us >= before - 1'000'000);
    CAF_CHECK(known.compared_us < now_us);
  }
  // Of the two, one begins.
  CAF_CHECK(asks(0) > 0);
  CAF_CHECK_EQUAL(asks(1), 0u);
}

CAF_TEST(equal replicas cost a few messages an interval) {
  for (int i = 0; i < 30; ++i) {
    nodes[0].records.put("a" + std::to_string(i), fresh(1));
    nodes[1].records = nodes[0].records;
  }
  start();
  run_ms(config.interval_ms);
  // Of each of two groups: the request to begin, and the sums.
  CAF_CHECK_EQUAL(asks(0), 4u);
  CAF_CHECK_EQUAL(nodes[0].context->worker.counters.exchanges.load(), 2u);
  CAF_CHECK_EQUAL(nodes[0].records_over_link, 0u);
}

CAF_TEST(a node in doubt about its disk compares at once) {
  config.interval_ms = 3'600'000;
  start();
  run_ms(2 * config.retry_ms);
  // Whichever of the two begins what is due.
  for (size_t m = 0; m < 2; ++m) {
    CAF_CHECK_EQUAL(asks(m), 0u);
    doubt_disk(*nodes[m].context, std::nullopt, "it was restored");
    run_ms(2 * config.retry_ms);
    CAF_CHECK(asks(m) > 0);
    CAF_CHECK(nodes[m].context->statistics.peers[1 - m].compared_us > 0);
  }
}

CAF_TEST(a node in doubt marks the records that it sends) {
  config.interval_ms = 3'600'000;
  auto& n = nodes[0];
  n.records.put("k", fresh(1));
  start();
  doubt_disk(*n.context, std::nullopt, "it was restored");
  for (int i = 0; i < 1'000 && n.shard->ops.empty(); ++i)
    run_ms(50);
  CAF_REQUIRE(!n.shard->ops.empty());
  tell(n.aut, test::do_ops(n.records, {n.shard->from, n.shard->ops}, 0));
  CAF_CHECK_EQUAL(n.last_over_link.as<replica_write>().watermark_ms,
                  core::carrier::in_doubt);
  CAF_CHECK(equal());
}

CAF_TEST(an exchange that loses its link begins again when it is back) {
  nodes[1].records.put("k", fresh(2));
  start();
  swallows = true;
  run_ms(config.interval_ms);
  auto before = asks(0);
  CAF_CHECK(before > 0);
  disconnect();
  swallows = false;
  run_ms(config.interval_ms);
  CAF_CHECK_EQUAL(asks(0), before);
  connect();
  run_ms(config.interval_ms + config.retry_ms);
  CAF_CHECK(equal());
}

CAF_TEST(answers of another exchange count for nothing) {
  start();
  swallows = true;
  while (asks(0) == 0)
    run_ms(50);
  exchange_answer stale;
  stale.exchange = first_ask(0).exchange + 2;
  stale.tree_number = tree_number;
  say(frame_kind::exchange_answer, covey::serialize(stale));
  CAF_CHECK_EQUAL(asks(0), 1u);
  stale.exchange -= 2;
  say(frame_kind::exchange_answer, covey::serialize(stale));
  CAF_CHECK(asks(0) > 1);
}

CAF_TEST(trees of another number are not compared) {
  start();
  swallows = true;
  while (asks(0) == 0)
    run_ms(50);
  exchange_answer other;
  other.exchange = first_ask(0).exchange;
  other.tree_number = tree_number + 1;
  say(frame_kind::exchange_answer, covey::serialize(other));
  CAF_CHECK_EQUAL(asks(0), 1u);
}

CAF_TEST(questions of an exchange that was not begun here are refused) {
  start();
  exchange_ask ask;
  ask.exchange = 5;
  ask.question.ranges = {{0, 100}};
  say(frame_kind::exchange_ask, covey::serialize(ask));
  CAF_CHECK(last_answer().code == errc::unavailable);
  ask.begins = true;
  ask.group = group;
  ask.epoch = view->id();
  say(frame_kind::exchange_ask, covey::serialize(ask));
  CAF_CHECK(last_answer().code == errc::none);
  CAF_CHECK_EQUAL(last_answer().tree_number, tree_number);
  ask.begins = false;
  say(frame_kind::exchange_ask, covey::serialize(ask));
  CAF_CHECK(last_answer().code == errc::none);
  CAF_CHECK_EQUAL(last_answer().answer.roots.size(), 1u);
  // A later exchange of the peer takes its place, and silence ends it.
  ask.exchange = 6;
  say(frame_kind::exchange_ask, covey::serialize(ask));
  CAF_CHECK(last_answer().code == errc::unavailable);
  ask.exchange = 5;
  pass_ms(config.session_ms);
  tell(nodes[0].aut, tick_atom::value);
  say(frame_kind::exchange_ask, covey::serialize(ask));
  CAF_CHECK(last_answer().code == errc::unavailable);
}

CAF_TEST(who lives in another epoch or asks for another group is refused) {
  start();
  exchange_ask ask;
  ask.exchange = 5;
  ask.begins = true;
  ask.group = group;
  ask.epoch = {1, 2};
  say(frame_kind::exchange_ask, covey::serialize(ask));
  CAF_CHECK(last_answer().code == errc::stale_epoch);
  ask.epoch = {1, 1};
  ask.group = group + 1;
  say(frame_kind::exchange_ask, covey::serialize(ask));
  CAF_CHECK(last_answer().code == errc::unknown_keyspace);
}

CAF_TEST(more exchanges than may be are told to come later) {
  config.max_sessions = 0;
  nodes[1].records.put("k", fresh(2));
  start();
  run_ms(config.interval_ms + 100);
  auto first = asks(0);
  CAF_CHECK(first > 0);
  run_ms(config.retry_ms + 100);
  CAF_CHECK(asks(0) > first);
  CAF_CHECK(!equal());
}

CAF_TEST(malformed messages are dropped) {
  start();
  for (auto kind : {frame_kind::exchange_ask, frame_kind::exchange_answer,
                    frame_kind::exchange_end})
    say(kind, "\xff\xff\xff");
  CAF_CHECK(nodes[0].frames.empty());
}

CAF_TEST(marked slots are compared out of turn and their marks removed) {
  config.interval_ms = 1'000'000;
  auto key = std::string{"k"};
  nodes[1].records.put(key, fresh(2));
  nodes[1].records.put("other", fresh(2));
  auto slot = core::slot_of(key, false);
  auto& shard = *nodes[1].shard;
  shard.marks.push_back({view->at(0).id, group, slot});
  nodes[1].context->disk.repair_marks = 1;
  start();
  run_ms(15'000);
  CAF_CHECK_EQUAL(nodes[0].records.rows.size(), 1u);
  CAF_CHECK_EQUAL(nodes[0].records.rows.count(key), 1u);
  CAF_REQUIRE_EQUAL(shard.unmarked.size(), 1u);
  CAF_CHECK_EQUAL(shard.unmarked[0].marks.size(), 1u);
  CAF_CHECK_EQUAL(shard.unmarked[0].marks[0].slot, slot);
  CAF_CHECK(shard.unmarked[0].before_us < now_us);
}

CAF_TEST(a client has slots repaired now and hears how far that is) {
  config.interval_ms = 1'000'000;
  nodes[0].records.put("mine", fresh(1));
  nodes[1].records.put("k", fresh(2));
  nodes[1].records.put("other", fresh(2));
  start();
  auto slot = core::slot_of("k", false);
  auto r = repair(7, slot, slot);
  CAF_CHECK_EQUAL(r.code(), 0u);
  CAF_CHECK(!r.done());
  for (int i = 0; i < 400 && !r.done(); ++i) {
    run_ms(50);
    r = repair(7, slot, slot);
  }
  CAF_CHECK(r.done());
  // A member that is not down gets time to connect.
  CAF_CHECK_GREATER_OR_EQUAL(r.elapsed_ms(), 10'000u);
  // The third member cannot be reached, in either group that has the slot.
  CAF_CHECK_EQUAL(r.fetched(), 1u);
  CAF_CHECK_EQUAL(r.sent(), 0u);
  CAF_CHECK_EQUAL(r.left(), 0u);
  CAF_CHECK(r.skipped_size() > 0);
  CAF_CHECK_EQUAL(r.skipped(0), "n3");
  CAF_CHECK(r.bytes() > 0);
  CAF_CHECK_EQUAL(nodes[0].records.rows.count("k"), 1u);
  CAF_CHECK_EQUAL(nodes[0].records.rows.count("other"), 0u);
  CAF_CHECK_EQUAL(nodes[1].records.rows.count("mine"), 0u);
}

CAF_TEST(a repair ends when its client has gone away) {
  config.interval_ms = 1'000'000;
  start();
  swallows = true;
  CAF_CHECK_EQUAL(repair(7).code(), 0u);
  CAF_CHECK_EQUAL(repair(8).code(), static_cast<uint32_t>(errc::overloaded));
  run_ms(config.command_patience_ms + 100);
  auto before = asks(0);
  CAF_CHECK_EQUAL(repair(8).code(), 0u);
  CAF_CHECK(asks(0) > before);
  CAF_CHECK_EQUAL(repair(9, 5, 4).code(),
                  static_cast<uint32_t>(errc::bad_message));
}

CAF_TEST(over its budget an exchange waits) {
  for (int i = 0; i < 200; ++i)
    nodes[1].records.put("k" + std::to_string(i), fresh(2));
  config.bytes_per_s = config.busy_bytes_per_s = 2'000;
  start();
  run_ms(2 * config.interval_ms);
  CAF_CHECK(!equal());
  // Each exchange takes longer than the interval; all have their turn.
  run_ms(40 * config.interval_ms);
  CAF_CHECK(equal());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace anti_entropy_test
