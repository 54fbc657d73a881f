// Transactions across partitions, step by step.

#define CAF_SUITE core.transactions

#include "covey/core/linearizable/batch_router.hpp"
#include "covey/tests/core/cluster/changes/keyspace_fixture.hpp"

namespace transactions_test {

using namespace covey::core;
using test::add_step;
using test::get_step;
using test::put_step;

namespace {

/// The keys "b", "c" and "a" have the slots 3300, 7365 and 15495, and so are in
/// three partitions, in this order.
struct three_partitions : test::keyspace_fixture {
  three_partitions() {
    split_at(8192);
    split_at(4096);
  }

  bool is_locked(const std::string& key) {
    return run_line({"get", key}).status == operation_status::locked;
  }
  static transaction transfer() {
    return {{}, {add_step("a", 5), add_step("b", -5)}};
  }
  static spanning_request pins(snapshot_action action) {
    return {0, pin_request{9, action}, {}, {}, true};
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(transactions_tests, three_partitions)

CAF_TEST(results come in the order of the steps with the stored versions) {
  auto result = transact(
    {{}, {put_step("a", "1"), add_step("b", 2), get_step("a"), get_step("c")}});
  CAF_REQUIRE(result.applied);
  CAF_CHECK(result.steps[1].value == "2" && result.steps[2].value == "1"
            && !result.steps[3].value);
  auto again = transact({{}, {get_step("a"), get_step("b")}});
  CAF_CHECK(again.steps[0].version == result.steps[0].version);
  CAF_CHECK(again.steps[1].version == result.steps[1].version);
  CAF_CHECK_EQUAL(call({"dbsize"}).number, 1);
  CAF_CHECK_EQUAL(count_rows(row_key::intents), 0U);
}

CAF_TEST(a condition that fails in one partition leaves only the gets) {
  call({"set", "a", "old"});
  call({"set", "b", "text"});
  transaction x{{{key_condition::kind::exists, "c"}},
                {put_step("a", "new"), get_step("a"), add_step("b", 1)}};
  auto result = transact(x, {7, 7});
  CAF_CHECK(!result.applied && result.steps[1].value == "old");
  call({"set", "c", "1"});
  CAF_CHECK(!transact(x, {7, 7}).applied);
  // Now the increment runs, and fails.
  CAF_CHECK(result_of(begin(x)).status == operation_status::invalid);
  CAF_CHECK_EQUAL(call({"get", "a"}).text, "old");
  CAF_CHECK_EQUAL(count_rows(row_key::intents), 0U);
}

CAF_TEST(results beyond the limit of the reply are dropped as they arrive) {
  transaction x{{}, {put_step("b", std::string(1 << 20, 'n'))}};
  for (const auto* key : {"a", "b", "c"}) {
    call({"set", key, std::string(1 << 20, 'v')});
    x.steps.insert(x.steps.end(), 12, get_step(key));
  }
  CAF_CHECK_EQUAL(result_of(begin(x)).bytes, reply_too_large_text({}));
  CAF_CHECK_EQUAL(call({"getrange", "b", "0", "0"}).text, "v");
  CAF_CHECK_EQUAL(count_rows(row_key::intents), 0U);
}

CAF_TEST(concurrent copies of a request apply once) {
  auto first = begin(transfer(), {7, 7});
  auto second = begin(transfer(), {7, 7});
  CAF_CHECK_EQUAL(result_of(first).bytes, result_of(second).bytes);
  CAF_CHECK_EQUAL(call({"get", "a"}).text, "5");
}

CAF_TEST(the partitions finish what a gateway leaves after any step) {
  int64_t total = 0;
  for (size_t steps = 1; steps <= 5; ++steps) {
    begin(transfer());
    run_steps(steps);
    queue.clear();
    CAF_CHECK_EQUAL(is_locked("a"), steps == 2 || steps == 3);
    for (auto& [id, side] : sides)
      side.elect();
    recover();
    CAF_CHECK_EQUAL(count_rows(row_key::intents), 0U);
    total += steps >= 3 ? 5 : 0;
    CAF_CHECK_EQUAL(call({"incrby", "a", "0"}).number, total);
    CAF_CHECK_EQUAL(call({"incrby", "b", "0"}).number, -total);
  }
}

CAF_TEST(a damaged leader of an added partition waits for the home) {
  begin(transfer());
  run_steps(3);
  queue.clear();
  pass(60'000);
  // This is all that a leader does while its replica has a damaged range.
  auto& added = owner_of("a");
  added.leader->release_abandoned_work(added.context);
  added.commit();
  CAF_CHECK(is_locked("a"));
  recover();
  CAF_CHECK_EQUAL(call({"get", "a"}).text, "5");
  CAF_CHECK_EQUAL(call({"get", "b"}).text, "-5");
}

CAF_TEST(a part that forced recovery leaves outside its range asks its home) {
  begin({{}, {add_step("b", -5), add_step("c", 5)}});
  run_steps(3);
  queue.clear();
  // The partition of "c" has lost the freeze of a split that was published.
  auto& source = owner_of("c");
  now.keyspaces.front().layout.added.back().first_slot = 6000;
  source.context.split.range.end = 6000;
  pass(2000);
  source.leader->do_chores(source.context, 100);
  source.commit();
  CAF_CHECK_EQUAL(source.stored.count(row_key::intents), 1U);
  auto overdue = source.leader->overdue_parts();
  CAF_REQUIRE_EQUAL(overdue.size(), 1U);
  CAF_CHECK_EQUAL(overdue.front().own.slot, 4096U);
  recover();
  CAF_CHECK_EQUAL(source.stored.count(row_key::intents), 0U);
}

CAF_TEST(a gateway that is too slow begins again) {
  auto slow = begin(transfer());
  run_steps(2);
  auto decision = std::exchange(queue, {});
  recover();
  call({"set", "a", "100"});
  queue = std::move(decision);
  CAF_CHECK(result_of(slow).status == operation_status::ok);
  CAF_CHECK_EQUAL(call({"get", "a"}).text, "105");
}

CAF_TEST(transactions on the same keys in any order do not deadlock) {
  std::vector<outcome_slot> all;
  std::vector<std::string> keys{"a", "b", "c"};
  do {
    all.push_back(begin({{}, {add_step(keys[0], 1), add_step(keys[1], 1)}}));
    all.push_back(begin(
      {{},
       {add_step(keys[0], 1), add_step(keys[1], 1), add_step(keys[2], 1)}}));
  } while (std::next_permutation(keys.begin(), keys.end()));
  for (const auto& x : all)
    CAF_CHECK(result_of(x).status == operation_status::ok);
  for (const auto& key : keys)
    CAF_CHECK_EQUAL(call({"get", key}).text, "10");
}

CAF_TEST(a freed key is reserved for its oldest waiter) {
  begin(transfer());
  run_steps(2);
  CAF_CHECK(run_line({"incr", "a"}).status == operation_status::locked);
  run_steps();
  CAF_CHECK_EQUAL(owner_of("a").leader->take_lock_waiters().size(), 1U);
  auto younger = begin(transfer());
  run_steps();
  CAF_CHECK(!*younger && !is_locked("a"));
  CAF_CHECK_EQUAL(call({"incr", "a"}).number, 6);
  CAF_CHECK(result_of(younger).status == operation_status::ok);
}

CAF_TEST(a watch that fails at any step locks nothing and applies nothing) {
  for (size_t steps = 0; steps < 3; ++steps) {
    command_list watch{command_mode::watch, {{"a", {}}}, {}};
    auto token
      = decode_reply(run_on(partition_with_key(ks(), "a"), watch).bytes)
          .value_or(reply{})
          .items.at(0)
          .text;
    auto running = begin(
      {0,
       command_list{command_mode::atomic, {{"a", token}}, {{"incr", "b"}}},
       {"b"},
       {},
       true});
    run_steps(steps);
    call({"incr", "a"});
    run_steps(1);
    CAF_CHECK(!is_locked("a"));
    CAF_CHECK_EQUAL(result_of(running).bytes, encode(reply{}));
  }
  CAF_CHECK_EQUAL(call({"exists", "b"}).number, 0);
  CAF_CHECK_EQUAL(count_rows(row_key::intents), 0U);
}

CAF_TEST(a waiter that is gone or waits for a stuck lock reserves nothing) {
  begin(transfer());
  run_steps(2);
  line both{"mset", "{a}x", "1", "a", "1"};
  CAF_CHECK(run_line(both).status == operation_status::locked);
  pass(lock_timeouts{}.stuck_ms());
  CAF_CHECK(run_line({"flushdb"}).status == operation_status::locked);
  CAF_CHECK(
    transact({{}, {put_step("{b}x", "1"), put_step("c", "1")}}).applied);
  CAF_CHECK(!is_locked("a"));
}

CAF_TEST(an older transaction overtakes the waiters in its later partitions) {
  auto older = begin({{}, {add_step("c", 1), add_step("a", 1)}});
  auto held_back = std::exchange(queue, {});
  pass(100);
  begin(transfer());
  run_steps(2);
  CAF_CHECK(run_line({"incr", "a"}).status == operation_status::locked);
  queue.insert(queue.begin(), held_back.begin(), held_back.end());
  CAF_CHECK(result_of(older).status == operation_status::ok);
  CAF_CHECK_EQUAL(call({"incr", "a"}).number, 7);
}

CAF_TEST(an operation on many keys keeps new locks out) {
  line all{"del"};
  for (int i = 0; i < 10; ++i)
    all.push_back("{a}" + std::to_string(i));
  auto lock = [&](size_t i) {
    auto running = begin({{}, {add_step("b", 1), add_step(all.at(i), 1)}});
    run_steps(2);
    return running;
  };
  for (size_t i = 1; i <= 4; ++i) {
    lock(i);
    CAF_CHECK(run_line(all).status == operation_status::locked);
    run_steps();
  }
  auto younger = lock(5);
  CAF_CHECK_EQUAL(call(all).number, 4);
  CAF_CHECK(result_of(younger).status == operation_status::ok);
}

CAF_TEST(a read of many keys reserves them all for a limited time) {
  transaction wide{{}, {get_step("c")}};
  for (const auto* key : {"a", "{a}1", "{a}2", "{a}3"})
    wide.steps.push_back(get_step(key));
  begin(transfer());
  run_steps(2);
  auto decision = std::exchange(queue, {});
  auto read = begin(wide);
  run_steps();
  auto younger = begin({{}, {add_step("{b}1", 1), add_step("{a}3", 1)}});
  auto unrelated = begin({{}, {add_step("{b}2", 1), add_step("{a}4", 1)}});
  run_steps();
  CAF_CHECK(!*read && !*younger && *unrelated);
  // The driver of the transfer renews its lock, so the lock is never stuck.
  for (uint64_t ms = 0; ms < lock_timeouts{}.stuck_ms(); ms += 100) {
    pass(100);
    for (auto& f : std::exchange(paused, {}))
      f();
    run_steps();
  }
  CAF_CHECK(!*read && *younger);
  queue.insert(queue.begin(), decision.begin(), decision.end());
  CAF_CHECK(result_of(read).status == operation_status::ok);
  CAF_CHECK(result_of(younger).status == operation_status::ok);
}

CAF_TEST(a slow read takes locks after one change and never before) {
  auto read = begin({{}, {get_step("a"), get_step("b")}});
  pass(10'000);
  run_steps(2);
  CAF_CHECK(!is_locked("a"));
  call({"incr", "a"});
  run_steps(4);
  CAF_CHECK(is_locked("a"));
  CAF_CHECK(result_of(read).status == operation_status::ok);
}

CAF_TEST(a read that keeps meeting changes takes locks) {
  auto read = begin(
    {0,
     command_list{command_mode::atomic, {}, {{"get", "a"}, {"get", "b"}}},
     {"a", "b"}});
  for (int i = 0; i < 2; ++i) {
    run_steps(2);
    call({"incr", "a"});
    run_steps(2);
  }
  CAF_REQUIRE(!*read);
  run_steps(2);
  CAF_CHECK(is_locked("a"));
  CAF_CHECK_EQUAL(result_of(read).bytes,
                  encode(reply::array({reply::bulk("2"), reply{}})));
}

CAF_TEST(a commit ignores a full disk and applies the effects of its prepare) {
  call({"sadd", "a", "x", "y", "z"});
  auto running = begin(
    {0,
     command_list{
       command_mode::atomic,
       {},
       {{"spop", "a"}, {"hset", "b", "f", "v"}, {"pexpire", "b", "50"}}},
     {"a", "b", "b"},
     {},
     true});
  run_steps(2);
  call({"hset", "{b}other", "g", "w"});
  for (auto& [id, side] : sides)
    side.context.disk_full = true;
  auto replies = decode_reply(result_of(running).bytes).value_or(reply{});
  CAF_CHECK_EQUAL(call({"sismember", "a", replies.items.at(0).text}).number, 0);
  CAF_CHECK_EQUAL(call({"hgetall", "b"}).items.size(), 2U);
  pass(100);
  do_chores(0);
  CAF_CHECK_EQUAL(call({"dbsize"}).number, 1);
  CAF_CHECK(
    result_of(begin({{}, {put_step("a", "1"), put_step("b", "1")}})).status
    == operation_status::disk_full);
}

CAF_TEST(a locked key does not expire and does not keep others from expiring) {
  call({"set", "b", "1", "px", "50"});
  call({"set", "{b}x", "1", "px", "60"});
  auto running = begin({{}, {put_step("a", "1"), put_step("b", "2")}});
  run_steps(2);
  pass(100);
  do_chores(0);
  CAF_CHECK_EQUAL(sides.at(0).stored.count(row_key::data(0) + 'h'), 1U);
  result_of(running);
  CAF_CHECK_EQUAL(call({"get", "b"}).text, "2");
  CAF_CHECK_EQUAL(call({"dbsize"}).number, 1);
}

CAF_TEST(an oversized transaction is refused whole) {
  transaction many{{}, {put_step("b", "1")}};
  many.steps.resize(max_spanning_items + 1, put_step("a", "1"));
  CAF_CHECK(result_of(begin(many)).status == operation_status::too_large);
  transaction large{{}, {put_step("b", "1")}};
  for (int i = 0; i < 17; ++i)
    large.steps.push_back(
      put_step("{a}" + std::to_string(i), std::string(1 << 20, 'x')));
  CAF_CHECK(result_of(begin(large)).status == operation_status::too_large);
  line keys{"exists"};
  for (size_t i = 0; i <= key_locks::max_collected_keys; ++i)
    keys.push_back("{a}" + std::to_string(i));
  CAF_CHECK(result_of(begin({0,
                             command_list{
                               command_mode::atomic, {}, {keys, {"incr", "b"}}},
                             {"a", "b"},
                             {},
                             true}))
              .status
            == operation_status::too_large);
  CAF_CHECK_EQUAL(count_rows(row_key::data(0)) + count_rows(row_key::intents),
                  0U);
}

CAF_TEST(a split waits for intents and records) {
  auto running = begin(transfer());
  run_steps(3);
  decide(begin_split{"default", {}, 1000});
  CAF_CHECK(!drive());
  result_of(running);
  publish();
  CAF_CHECK(transact(transfer()).applied);
  CAF_CHECK_EQUAL(call({"get", "b"}).text, "-10");
}

CAF_TEST(a transaction that a split has overtaken is divided again) {
  auto running
    = begin({{}, {put_step("b", "1"), put_step("d", "1"), put_step("a", "1")}});
  split_at(12'000);
  CAF_CHECK(result_of(running).status == operation_status::ok);
  CAF_CHECK_EQUAL(call({"get", "a"}).text, "1");
}

CAF_TEST(the pins of a backup are one cut) {
  auto before = begin(transfer());
  run_steps(2);
  auto backup = begin(pins(snapshot_action::pin_all));
  auto after = begin(transfer());
  for (const auto& x : {before, backup, after})
    CAF_CHECK(result_of(x).status == operation_status::ok);
  CAF_CHECK(transact(transfer()).applied);
  int64_t sum = 0;
  page_request request;
  request.snapshot = 9;
  request.max_bytes = 1000;
  for (const auto& x : partition_ranges(ks()))
    for (const auto& [key, state] : decode_page_result(run_on(x, request).bytes)
                                      .value_or(page_result{})
                                      .entries) {
      CAF_CHECK_NOT_EQUAL(state.value.value_or(""), "15");
      sum += std::stoi(state.value.value_or(""));
    }
  CAF_CHECK_EQUAL(sum, 0);
  CAF_CHECK(result_of(begin(pins(snapshot_action::keep_all))).status
            == operation_status::ok);
  CAF_CHECK_EQUAL(count_rows(row_key::pins), 3U);
  result_of(begin(pins(snapshot_action::release_all)));
  CAF_CHECK(result_of(begin(pins(snapshot_action::keep_all))).status
            == operation_status::invalid);
}

CAF_TEST(the lock of a backup stops only writes and needs no home to end) {
  begin(pins(snapshot_action::pin_all));
  run_steps(6);
  queue.clear();
  auto& side = owner_of("a");
  CAF_CHECK(is_locked("a"));
  auto read
    = side.batch_of(command_list{command_mode::atomic, {}, {{"get", "a"}}});
  read.writes = false;
  read.items.front().slot = slot_of("a", true);
  CAF_CHECK(side.run_batch(read).status == operation_status::ok);
  pass(2000);
  do_chores(partition_with_key(ks(), "a").id);
  CAF_CHECK(!is_locked("a"));
}

CAF_TEST(a key does not expire between its prepare and its commit) {
  alter_keyspace change;
  change.name = "default";
  change.feed.content = feed_content::keys;
  decide(change);
  call({"set", "b", "1", "px", "50"});
  auto running = begin({{}, {put_step("a", "1"), put_step("b", "2")}});
  run_steps(2);
  pass(100);
  result_of(running);
  feed_request all;
  all.max_bytes = 1000;
  size_t records = 0;
  decode_feed_page(run_on(partition_with_key(ks(), "b"), all).bytes)
    .value_or(feed_page{})
    .for_each([&](const feed_position&, const feed_record& x) {
      CAF_CHECK(x.what == feed_record::kind::write);
      ++records;
    });
  CAF_CHECK_EQUAL(records, 2U);
}

CAF_TEST(the router parks a locked operation until a notice or its deadline) {
  uint64_t number = 0;
  batch_router router{{},
                      [](const partition_id&) {
                        return std::vector<member_index>{0};
                      },
                      [&number] {
                        return batch_number{1, ++number};
                      }};
  partition_id id{1, 0};
  router.on_leader(id, 0, 1, 1);
  router.submit(id, {1, true, 100, {{}, std::string{"operation"}}}, 1);
  auto refuse = [&](bool is_overtaken) {
    auto sent = router.take_batches(1);
    CAF_REQUIRE_EQUAL(sent.size(), 1U);
    std::string results;
    byte_writer out{results};
    write_result(out, {operation_status::locked, {}, {}});
    if (is_overtaken)
      router.on_unlocked(id);
    const auto& x = sent.front().second;
    router.on_response(
      0, {id, x.lane, x.number, batch_response::kind::executed, 1, 0, results},
      1);
  };
  refuse(false);
  CAF_CHECK(router.take_batches(1).empty());
  router.on_unlocked(id);
  refuse(true);
  refuse(false);
  router.tick(101);
  auto done = router.take_completions();
  // Only its caller may repeat a blocking command.
  router.submit(
    id,
    {2,
     true,
     100,
     {{}, encode_operation(command_list{command_mode::blocking, {}, {}})}},
    1);
  refuse(true);
  CAF_CHECK(router.take_completions().at(0).result.status
            == operation_status::deferred);
  CAF_REQUIRE_EQUAL(done.size(), 1U);
  CAF_CHECK(done.front().what == routed_completion::kind::locked
            && !done.front().maybe_written);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace transactions_test
