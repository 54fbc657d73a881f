// Commands and scripts whose keys are in several partitions.

#define CAF_SUITE core.call_exchange

#include "covey/core/redis/linearizable/linearizable_commands.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"
#include "covey/core/redis/procedures.hpp"
#include "covey/core/redis/value_command.hpp"
#include "covey/tests/core/cluster/changes/keyspace_fixture.hpp"

#include <random>

namespace call_exchange_test {

using namespace covey::core;
using raft::planted_bug;

namespace {

reply run(database& db, const std::vector<std::string>& line) {
  const auto* spec = find_value_command(line[0]);
  if (spec == nullptr)
    spec = on_rows::linearizable_commands().find(line[0]);
  return on_rows::run(*spec, db, line);
}

// These stand for scripts.

/// Takes a number from the counter in "a", and stores a job under it.
reply add_job(database& db, const command_line&) {
  auto id = std::to_string(run(db, {"incr", "a"}).number);
  run(db, {"hset", "job:" + id, "id", id});
  run(db, {"rpush", "c", id});
  db.publish({"jobs", id});
  return reply::bulk(id);
}

/// Sets its first key unless the second exists.
reply claim(database& db, const command_line& line) {
  if (run(db, {"exists", std::string{line[2]}}).number == 0)
    run(db, {"set", std::string{line[1]}, "taken"});
  return reply::ok();
}

/// Increments "a" so many times.
reply count_up(database& db, const command_line& line) {
  reply last;
  for (auto left = std::stoi(std::string{line[1]}); left > 0; --left)
    last = run(db, {"incr", "a"});
  return last;
}

/// Never makes the same call twice.
reply wander(database& db, const command_line&) {
  static int runs = 0;
  return run(db, {"set", "a", std::to_string(++runs)});
}

const procedure_table& procedures() {
  constexpr auto script = command_flag::script | command_flag::write;
  static const std::vector<command_spec> specs{
    {"add-job", 1, script, add_job, no_keys},
    {"claim", 3, script, claim, no_keys},
    {"count-up", 2, script, count_up, no_keys},
    {"wander", 1, script, wander, no_keys},
    {"rename", 3, command_flag::write | command_flag::replaces_last,
     on_rows::rename, key_positions{1, 2, 1}}};
  static const auto result = [] {
    auto all = redis_data_procedures();
    for (const auto& spec : specs)
      all.add(procedure_of(spec));
    return all;
  }();
  return result;
}

/// The keys "b", "c" and "a" are in three partitions, in this order.
struct three_partitions : test::keyspace_fixture {
  explicit three_partitions(planted_bug bug = planted_bug::none)
    : planted(bug) {
    split_at(8192);
    split_at(4096);
    for (auto& [id, side] : sides) {
      side.options.procedures = &procedures();
      side.options.planted = bug;
      side.elect();
    }
  }

  /// The partition of `leading` runs the commands.
  outcome_slot start(const std::string& leading, command_list list) {
    auto result = std::make_shared<std::optional<transaction_outcome>>();
    run_across_partitions(
      *this,
      {0,
       std::move(list),
       {},
       {},
       true,
       clock_ms + 600'000,
       slot_of(leading, true)},
      [result](transaction_outcome outcome) {
        *result = std::move(outcome);
      },
      planted);
    return result;
  }
  outcome_slot start(const std::string& leading, const line& command) {
    return start(leading, command_list{command_mode::atomic, {}, {command}});
  }
  reply reply_of(const outcome_slot& x) {
    auto result = result_of(x);
    CAF_REQUIRE(result.status == operation_status::ok);
    return decode_reply(result.bytes).value_or(reply{}).items.at(0);
  }
  reply span(const line& command) {
    return reply_of(start(command.size() > 1 ? command[1] : "b", command));
  }
  /// Runs the steps up to the first one of this kind.
  void run_until(transaction_step::kind what) {
    while (!queue.empty() && queue.front().step.what != what)
      run_steps(1);
    CAF_REQUIRE(!queue.empty());
  }
  size_t count_steps(const outcome_slot& x, bool writes) {
    size_t result = 0;
    for (; !*x && !queue.empty(); run_steps(1))
      result += queue.front().step.writes() == writes ? 1 : 0;
    return result;
  }
  /// Runs the steps in a random order until all operations have ended.
  void interleave(const std::vector<outcome_slot>& all, std::mt19937& random) {
    auto is_open = [](const outcome_slot& x) {
      return !*x;
    };
    for (int i = 0; i < 200'000 && std::any_of(all.begin(), all.end(), is_open);
         ++i) {
      if (queue.empty() || random() % 16 == 0) {
        pass(1);
        for (auto& f : std::exchange(paused, {}))
          f();
      }
      if (!queue.empty())
        std::swap(queue.front(), queue[random() % queue.size()]);
      run_steps(1);
    }
    CAF_REQUIRE(std::none_of(all.begin(), all.end(), is_open));
    run_steps();
  }

  planted_bug planted;
};

/// Producers add jobs, while consumers take them from two lists and move them.
/// Returns whether every job was announced once, and is in one place.
bool keeps_every_job(uint32_t seed, planted_bug bug) {
  constexpr int jobs = 6;
  three_partitions x{bug};
  std::mt19937 random{seed};
  x.call({"rpush", "{a}low", "low1", "low2"});
  std::vector<test::keyspace_fixture::outcome_slot> all;
  for (int i = 0; i < jobs; ++i) {
    all.push_back(x.start("b", {"add-job"}));
    all.push_back(i % 2 == 0
                    ? x.start("b", {"blpop", "b", "c", "{a}low", "0"})
                    : x.start("c", {"lmove", "c", "b", "left", "right"}));
  }
  x.interleave(all, random);
  std::multiset<std::string> found;
  auto is_announced = true;
  for (size_t i = 0; i < all.size(); ++i) {
    auto answer = x.reply_of(all[i]);
    auto events = decode_events(x.result_of(all[i]).events);
    if (i % 2 == 0)
      is_announced
        = is_announced && events && events->messages.size() == 1
          && events->messages[0].payload == answer.text
          && x.call({"hget", "job:" + answer.text, "id"}).text == answer.text;
    else if (answer.has_items())
      found.insert(answer.items.at(1).text);
  }
  for (const auto* key : {"b", "c", "{a}low"})
    for (const auto& item : x.call({"lrange", key, "0", "-1"}).items)
      found.insert(item.text);
  std::multiset<std::string> expected{"low1", "low2"};
  for (int i = 1; i <= jobs; ++i)
    expected.insert(std::to_string(i));
  return is_announced && found == expected
         && x.count_rows(row_key::intents) == 0;
}

/// Each of two scripts writes one key, and only reads the key of the other.
bool has_no_write_skew(uint32_t seed, planted_bug bug) {
  three_partitions x{bug};
  std::mt19937 random{seed};
  x.interleave(
    {x.start("a", {"claim", "a", "b"}), x.start("b", {"claim", "b", "a"})},
    random);
  return x.call({"exists", "a"}).number + x.call({"exists", "b"}).number == 1;
}

template <class Property>
bool holds_for_all_seeds(Property holds, planted_bug bug) {
  for (uint32_t seed = 1; seed <= 30; ++seed)
    if (!holds(seed, bug)) {
      CAF_MESSAGE("it fails with seed " << seed);
      return false;
    }
  return true;
}

} // namespace

CAF_TEST(concurrent operations are serializable and all of them end) {
  CAF_CHECK(holds_for_all_seeds(keeps_every_job, planted_bug::none));
  CAF_CHECK(holds_for_all_seeds(has_no_write_skew, planted_bug::none));
}

CAF_TEST(the planted bugs are found) {
  CAF_CHECK(
    !holds_for_all_seeds(has_no_write_skew, planted_bug::skip_read_locks));
  CAF_CHECK(
    !holds_for_all_seeds(keeps_every_job, planted_bug::keep_guessed_calls));
  CAF_CHECK(
    !holds_for_all_seeds(keeps_every_job, planted_bug::publish_guessed_run));
}

CAF_TEST_FIXTURE_SCOPE(call_exchange_tests, three_partitions)

CAF_TEST(a write on two partitions takes three replicated writes) {
  call({"rpush", "a", "job"});
  auto move = start("a", {"lmove", "a", "b", "left", "right"});
  CAF_CHECK_EQUAL(count_steps(move, true), 3U);
  CAF_CHECK_EQUAL(reply_of(move).text, "job");
  CAF_CHECK_EQUAL(call({"lindex", "b", "0"}).text, "job");
  CAF_CHECK_EQUAL(call({"exists", "a"}).number, 0);
}

CAF_TEST(a pop that finds nothing writes nothing and is woken by any key) {
  constexpr uint64_t waiter = uint64_t{5} << 32 | 2;
  auto pop = start(
    "b", {command_mode::blocking, {}, {{"blpop", "b", "a", "0"}}, waiter});
  CAF_CHECK_EQUAL(count_steps(pop, true), 0U);
  auto waits
    = decode_events(result_of(pop).events).value_or(operation_events{});
  CAF_CHECK((waits.blocks.at(0).keys == line{"b", "a"}));
  auto wakes = decode_events(run_line({"rpush", "a", "job"}).events)
                 .value_or(operation_events{})
                 .wakes;
  CAF_CHECK(wakes.size() == 1 && wakes.at(0).member == 2);
}

CAF_TEST(independent calls share their rounds) {
  auto script = start("b", {"count-up", "2000"});
  CAF_CHECK_LESS(count_steps(script, false), 12U);
  CAF_CHECK_EQUAL(reply_of(script).number, 2000);
}

CAF_TEST(an operation beyond the limits is refused whole with advice) {
  for (const auto& command : {line{"count-up", "10001"}, line{"wander"}}) {
    auto result = result_of(start("b", command));
    CAF_CHECK(result.status == operation_status::too_large);
    CAF_CHECK(result.bytes.find("{hash tag}") != std::string::npos);
    CAF_CHECK_EQUAL(call({"exists", "a"}).number, 0);
  }
  CAF_CHECK_EQUAL(count_rows(row_key::intents), 0U);
}

CAF_TEST(a change after the trial is seen under the locks) {
  auto script = start("b", {"add-job"});
  run_until(transaction_step::kind::prepare);
  call({"set", "a", "41"});
  CAF_CHECK_EQUAL(reply_of(script).text, "42");
  CAF_CHECK_EQUAL(call({"exists", "job:1"}).number, 0);
  CAF_CHECK_EQUAL(call({"hget", "job:42", "id"}).text, "42");
}

CAF_TEST(a home that has been aborted does not prepare again) {
  auto script = start("b", {"add-job"});
  run_until(transaction_step::kind::prepare);
  call({"set", "a", "41"});
  auto replaces = [this] {
    const auto& terms = queue.front().step.replay;
    return terms && terms->replaces;
  };
  while (!replaces())
    run_steps(1);
  // The driver is silent, so the partitions abort all parts by themselves.
  auto late = std::exchange(queue, {});
  for (int i = 0; i < 10; ++i)
    recover();
  CAF_REQUIRE_EQUAL(count_rows(row_key::intents), 0U);
  queue = std::move(late);
  run_steps(1);
  CAF_CHECK_EQUAL(count_rows(row_key::intents), 0U);
  CAF_CHECK_EQUAL(reply_of(script).text, "42");
  CAF_CHECK_EQUAL(call({"llen", "c"}).number, 1);
}

CAF_TEST(a split between two rounds starts the operation again) {
  call({"rpush", "b", "job"});
  auto move = start("b", {"lmove", "b", "a", "left", "right"});
  run_steps(1);
  split_at(12'000);
  owner_of("a").options.procedures = &procedures();
  CAF_CHECK_EQUAL(reply_of(move).text, "job");
  CAF_CHECK_EQUAL(call({"llen", "a"}).number, 1);
}

CAF_TEST(a trial does not fail the watch of its own block) {
  auto tokens = run_on(partition_with_key(ks(), "a"),
                       command_list{command_mode::watch, {{"a", {}}}, {}});
  auto token = decode_reply(tokens.bytes).value_or(reply{}).items.at(0).text;
  command_list block{command_mode::atomic,
                     {{"a", token}},
                     {{"set", "a", "1"}, {"rename", "a", "b"}}};
  CAF_CHECK_EQUAL(reply_of(start("a", block)).text, "OK");
  CAF_CHECK_EQUAL(call({"get", "b"}).text, "1");
  CAF_CHECK(result_of(start("b", block)).bytes == encode(reply{}));
}

CAF_TEST(a renamed collection keeps its elements and its expiry) {
  call({"zadd", "a", "1", "x", "2", "y"});
  call({"pexpire", "a", "5000"});
  call({"rpush", "b", "old"});
  CAF_CHECK_EQUAL(span({"rename", "a", "b"}).text, "OK");
  CAF_CHECK_EQUAL(call({"zscore", "b", "y"}).text, "2");
  CAF_CHECK_EQUAL(call({"pttl", "b"}).number, 5000);
  CAF_CHECK_EQUAL(call({"exists", "a"}).number, 0);
  CAF_CHECK(span({"rename", "a", "b"}).is_error());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace call_exchange_test
