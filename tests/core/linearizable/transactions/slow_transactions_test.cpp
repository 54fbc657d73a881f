// Transactions across partitions whose steps take time.

#define CAF_SUITE core.slow_transactions

#include "covey/core/linearizable/watch_tokens.hpp"
#include "covey/tests/core/cluster/changes/keyspace_fixture.hpp"

namespace slow_transactions_test {

using namespace covey::core;
using test::add_step;

namespace {

/// The keys "b", "c", "d" and "a" are in four partitions, in this order. All
/// steps that are in flight together take one *round*.
struct four_partitions : test::keyspace_fixture {
  four_partitions() {
    for (uint32_t slot : {8192, 4096, 12'288})
      split_at(slot);
  }

  uint32_t round_trip_ms() const override {
    return distance_ms;
  }
  void run_round() {
    for (auto& [id, side] : sides)
      side.context.round_trip_ms = distance_ms;
    steps += queue.size();
    run_steps(queue.size());
    pass(round_ms);
    for (auto& f : std::exchange(paused, {}))
      f();
    for (auto& [id, side] : sides) {
      side.leader->do_chores(side.context, 100);
      side.commit();
      for (const auto& part : side.leader->overdue_parts())
        resolver.resolve(0, part);
    }
    // One client begins in each round, so that their locks overlap.
    for (size_t i = 0; i < clients.size(); ++i)
      if (!clients[i] || *clients[i]) {
        auto name = std::to_string(i);
        clients[i] = begin(increments({"{b}" + name, "{a}" + name}));
        break;
      }
  }
  void run_rounds(size_t count) {
    while (count-- > 0)
      run_round();
  }
  size_t rounds_until(const std::function<bool()>& condition) {
    size_t rounds = 0;
    for (; rounds < 100 && !condition(); ++rounds)
      run_round();
    return rounds;
  }
  size_t rounds_of(const outcome_slot& x) {
    return rounds_until([&x] {
      const auto* result = *x ? std::get_if<operation_result>(&**x) : nullptr;
      return result != nullptr && result->status == operation_status::ok;
    });
  }
  static transaction increments(const std::vector<std::string>& keys) {
    transaction result;
    for (const auto& key : keys)
      result.steps.push_back(add_step(key, 1));
    return result;
  }
  /// Prepares a transaction, and returns its decision instead of sending it.
  std::deque<queued_step> hold_locks(const std::vector<std::string>& keys) {
    begin(increments(keys));
    run_steps(keys.size());
    return std::exchange(queue, {});
  }
  bool is_free(const std::string& key) {
    return run_line({"get", key}).status == operation_status::ok;
  }
  /// A drain is tried once in each round.
  void check_that_drains_end() {
    clients.resize(8);
    auto ends = [this](const std::function<bool()>& attempt) {
      run_rounds(12);
      auto tries = 1;
      for (; tries < 8 && !attempt(); ++tries)
        run_round();
      return tries < 8;
    };
    CAF_CHECK(ends([this] {
      return run_line({"flushdb"}).status == operation_status::ok;
    }));
    auto has_published = [this] {
      auto decision = drive();
      if (decision)
        decide(*decision);
      return decision && decision->what == end_split::outcome::publish;
    };
    decide(begin_split{"default", {}, 14'000});
    CAF_REQUIRE(ends(has_published));
    decide(begin_merge{"default", partition_with_key(ks(), "a").id});
    auto era = now.id.number;
    CAF_REQUIRE(ends(has_published));
    decide(end_split{"default", era, end_split::outcome::retire});
    run_rounds(12);
    pin_request backup{9, snapshot_action::pin_all};
    CAF_CHECK_LESS(rounds_of(begin({0, backup, {}, {}, true})), 16U);
    auto before = attempts;
    run_rounds(12);
    CAF_CHECK_GREATER(attempts, before);
  }

  uint32_t distance_ms = 150;
  uint64_t round_ms = 150;
  size_t steps = 0;
  part_resolver resolver{*this};
  /// Each repeats a transaction on keys of its own.
  std::vector<outcome_slot> clients;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(slow_transactions_tests, four_partitions)

CAF_TEST(each transaction of a series on the same keys takes three rounds) {
  const std::vector<std::string> keys{"a", "b", "c", "d"};
  spanning_request block{0, {}, {keys.begin(), keys.end()}, {}, true};
  command_list list{command_mode::atomic, {}, {}};
  for (const auto& key : keys)
    list.commands.push_back({"incr", key});
  CAF_CHECK_EQUAL(rounds_of(begin(increments(keys), {7, 7})), 3U);
  block.body = list;
  CAF_CHECK_EQUAL(rounds_of(begin(block)), 3U);
  list.watched.push_back({"{a}absent", std::string{absent_key_token}});
  block.body = list;
  CAF_CHECK_EQUAL(rounds_of(begin(block)), 3U);
  run_rounds(10);
  // Each has four prepares, a decision, three finishes, a forget, no renewal.
  CAF_CHECK_EQUAL(steps, 3U * 9);
  CAF_CHECK_EQUAL(call({"get", "d"}).text, "3");
}

CAF_TEST(a wide transaction takes a round only for its contested partitions) {
  for (uint32_t slot = 512; slot < slot_count; slot += 512)
    if (slot % 4096 != 0)
      split_at(slot);
  std::vector<std::string> keys{"c", "d"};
  for (int i = 0; i < 100; ++i)
    keys.push_back("key" + std::to_string(i));
  auto decision = hold_locks({"c", "d"});
  auto wide = begin(increments(keys));
  run_rounds(2);
  queue.insert(queue.begin(), decision.begin(), decision.end());
  // Those that end at "c" and "d", the rest, and the decision.
  CAF_CHECK_EQUAL(rounds_of(wide), 4U);
  CAF_CHECK_EQUAL(attempts, 2U);
  run_steps();
  CAF_CHECK_EQUAL(call({"get", "d"}).text, "2");
  for (size_t i = 2; i < keys.size(); ++i)
    CAF_CHECK_EQUAL(call({"get", keys[i]}).text, "1");
}

CAF_TEST(a part prepares again only after its release was confirmed) {
  auto decision = hold_locks({"c", "d"});
  auto running = begin(increments({"b", "c", "a"}));
  run_steps(3);
  auto release = queue.front();
  queue.pop_front();
  CAF_REQUIRE(release.step.what == transaction_step::kind::finish);
  queue.insert(queue.begin(), decision.begin(), decision.end());
  run_steps();
  CAF_CHECK(!*running);
  queue.push_back(release);
  result_of(running);
  CAF_CHECK_EQUAL(call({"get", "a"}).text, "1");
}

CAF_TEST(a live driver keeps its locks for as long as it takes) {
  auto decision = hold_locks({"b", "a"});
  run_rounds(100);
  queue.insert(queue.end(), decision.begin(), decision.end());
  run_steps();
  CAF_CHECK_EQUAL(attempts, 1U);
  CAF_CHECK_EQUAL(call({"get", "a"}).text, "1");
}

CAF_TEST(the locks of a dead driver end within three seconds) {
  auto decision = hold_locks({"b", "a"});
  run_rounds(20);
  decision.clear();
  auto rounds = rounds_until([this] {
    return count_rows(row_key::intents) == 0;
  });
  CAF_CHECK_LESS(rounds * round_ms, 3000U);
  CAF_CHECK(is_free("a") && is_free("b"));
}

CAF_TEST(a reported decision that the log of the home loses commits nothing) {
  auto decision = hold_locks({"b", "a"}).front();
  auto& home = owner_of("b");
  auto request = home.batch_of(decision.step);
  request.items.front().slot = slot_of("b", true);
  home.run_batch(request);
  pass(timeouts().stuck_ms());
  auto record = home.leader->overdue_parts().at(0);
  CAF_REQUIRE(!record.others.empty());
  home.elect();
  decision = {};
  resolver.resolve(0, record);
  run_rounds(30);
  CAF_CHECK_EQUAL(call({"exists", "a"}).number, 0);
}

CAF_TEST(a transaction that meets a stuck lock releases its other keys) {
  hold_locks({"c", "a"});
  auto running = begin(increments({"b", "a"}));
  run_steps(5);
  CAF_CHECK(!is_free("b"));
  pass(timeouts().stuck_ms());
  run_steps();
  CAF_CHECK(is_free("b"));
  CAF_CHECK_LESS(rounds_of(running), 100U);
}

CAF_TEST(a transaction that a merge has overtaken never waits beside itself) {
  auto running = begin(increments({"d", "a"}));
  merge(partition_with_key(ks(), "a").id);
  run_steps(1);
  auto second_part = std::exchange(queue, {});
  // The waiters for this lock may also be waiting for the first part.
  auto decision = hold_locks({"b", "a"});
  queue = std::move(second_part);
  run_steps();
  CAF_CHECK(queue.empty() && is_free("d"));
  queue = std::move(decision);
  CAF_CHECK_LESS(rounds_of(running), 100U);
}

CAF_TEST(drains end under steady transactions from another data centre) {
  round_ms = 2 * uint64_t{distance_ms};
  check_that_drains_end();
}

CAF_TEST(drains end under steady transactions on a slow node) {
  distance_ms = 0;
  round_ms = 400;
  check_that_drains_end();
}

CAF_TEST(the report counts parts keys and aborts and has the oldest age) {
  auto report = [this] {
    auto x = owner_of("b").leader->report_locks();
    return std::vector<uint64_t>{x.parts, x.keys, x.oldest_ms, x.aborts};
  };
  auto decision = hold_locks({"b", "a"});
  run_rounds(20);
  run_steps();
  begin(increments({"{b}x", "{b}y", "c"}));
  run_steps(2);
  queue.clear();
  CAF_CHECK_EQUAL(report(), (std::vector<uint64_t>{2, 3, 20 * round_ms, 0}));
  queue = std::move(decision);
  run_rounds(20);
  CAF_CHECK_EQUAL(report(), (std::vector<uint64_t>{0, 0, 0, 1}));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace slow_transactions_test
