// Commands, transactions, retries and cleanup at a partition's leader.

#define CAF_SUITE core.executor

#include "covey/core/redis/value_command.hpp"
#include "covey/tests/core/linearizable/executor_fixture.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

#include <random>
#include <set>

namespace executor_test {

using namespace covey::core;
using condition = key_condition::kind;
using step = key_step::kind;

namespace {

struct fixture : test::executor_fixture {
  watched_key watch(const std::string& key) {
    return {key,
            run_list({command_mode::watch, {{key, {}}}, {}}).items[0].text};
  }
  bool exec_runs(const watched_key& x) {
    return run_list({command_mode::atomic, {x}, {}}).what == reply::kind::array;
  }
  void fill_set(const std::string& key, int size) {
    line command{"sadd", key};
    for (int i = 0; i < size; ++i)
      command.push_back(std::to_string(i));
    call(command);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(executor_tests, fixture)

CAF_TEST(rows give the same replies as whole values) {
  std::mt19937_64 random{1};
  std::map<std::string, value_state> model;
  for (uint64_t i = 0; i < covey::test::random_cases(20'000); ++i) {
    auto key = std::to_string(random() % 4);
    auto x = std::to_string(random() % 6);
    auto y = std::string(random() % 2 * 2000, 'y') + x;
    const std::vector<line> choices{{"set", key, x},
                                    {"set", key, x, "px", "30", "get"},
                                    {"incr", key},
                                    {"append", key, x},
                                    {"get", key},
                                    {"del", key},
                                    {"pexpire", key, "20"},
                                    {"persist", key},
                                    {"pttl", key},
                                    {"type", key},
                                    {"hset", key, x, y, y, x},
                                    {"hdel", key, x, y, x},
                                    {"hincrby", key, y, "2"},
                                    {"hgetall", key},
                                    {"hlen", key},
                                    {"hsetnx", key, x, x},
                                    {"sadd", key, x, y, x},
                                    {"srem", key, x, y},
                                    {"smembers", key},
                                    {"sscan", key, "0"}};
    const auto& command = choices[random() % choices.size()];
    auto& state = model[key];
    if (state.expires_at_ms != 0 && state.expires_at_ms <= context.now_ms)
      state = {};
    CAF_REQUIRE_EQUAL(
      encode(call(command)),
      encode(test::call_on_value(command, state, {context.now_ms})));
    context.now_ms += random() % 2;
    if (random() % 5 == 0)
      commit();
    if (random() % 50 == 0)
      finish_chores();
  }
  call({"del", "0", "1", "2", "3"});
  finish_chores();
  CAF_CHECK_EQUAL(stored.count("d") + stored.count("g"), 0U);
}

CAF_TEST(an entry holds only the last value of each row) {
  for (int i = 0; i < 1000; ++i)
    call({"incr", "hot"});
  CAF_CHECK_LESS(commit().size(), 100U);
  CAF_CHECK_EQUAL(call({"get", "hot"}).text, "1000");
}

CAF_TEST(a string that looks like a hash stays a string) {
  auto value = encode_items({{"a", "b"}}, value_kind::hash);
  call({"set", "k", value});
  CAF_CHECK_EQUAL(call({"type", "k"}).text, "string");
  CAF_CHECK_EQUAL(call({"get", "k"}).text, value);
}

CAF_TEST(one element of a large set costs one row) {
  fill_set("s", 5000);
  commit();
  context.limits.rows_read = context.limits.rows_written = 40;
  CAF_CHECK_EQUAL(call({"sadd", "s", "new"}).number, 1);
  CAF_CHECK(!call({"spop", "s"}).is_error());
  CAF_CHECK_EQUAL(call({"scard", "s"}).number, 5000);
  CAF_CHECK(call({"smembers", "s"}).is_error());
  std::set<std::string> seen;
  std::string cursor = "0";
  do {
    auto page = call({"sscan", "s", cursor});
    cursor = page.items.at(0).text;
    for (const auto& member : page.items.at(1).items)
      seen.insert(member.text);
  } while (cursor != "0");
  CAF_CHECK_EQUAL(seen.size(), 5000U);
  CAF_CHECK_EQUAL(call({"del", "s"}).number, 1);
  finish_chores();
  CAF_CHECK_EQUAL(stored.count("d"), 0U);
}

CAF_TEST(many keys do not multiply the work of a combination) {
  fill_set("s", 20'000);
  call({"set", "bits", std::string(1 << 20, '1')});
  call({"sadd", "long", std::string(1 << 20, '1')});
  procedure_table procedures;
  procedures.add(row_procedure("bitop", on_rows::bitop));
  procedures.add(
    row_procedure("sdiff", [](database& db, const command_line& x) {
      return on_rows::combine(set_operation::difference, db, x);
    }));
  procedures.add(
    row_procedure("sinter", [](database& db, const command_line& x) {
      return on_rows::combine(set_operation::intersection, db, x);
    }));
  options.procedures = &procedures;
  // These would take minutes if each key cost a pass over the first one.
  auto with_keys = [this](line command, const char* key) {
    command.resize(200'000, key);
    return call(std::move(command));
  };
  CAF_CHECK_EQUAL(with_keys({"sdiff", "s"}, "none").items.size(), 20'000U);
  CAF_CHECK_EQUAL(with_keys({"bitop", "or", "to", "bits"}, "none").number,
                  1 << 20);
  for (const auto& command : {line{"sdiff", "long"}, line{"sinter"}})
    CAF_CHECK_EQUAL(with_keys(command, "s").text.substr(0, 19),
                    "the operation reads");
}

CAF_TEST(a command error keeps earlier writes but a limit discards them) {
  auto replies
    = run_list({command_mode::atomic, {}, {{"set", "a", "x"}, {"incr", "a"}}});
  CAF_CHECK(replies.items.at(1).is_error());
  context.limits.bytes_written = 1000;
  auto result
    = run(command_list{command_mode::atomic,
                       {},
                       {{"del", "a"}, {"set", "b", std::string(1000, 'b')}}});
  CAF_CHECK(result.status == operation_status::too_large);
  CAF_CHECK_EQUAL(call({"get", "a"}).text, "x");
}

CAF_TEST(an operation whose reply is too large has no effect) {
  std::string value(600, 'v');
  call({"set", "a", value});
  call({"set", "b", value + value});
  context.limits.bytes_returned = 1000;
  auto block = run(command_list{
    command_mode::atomic, {}, {{"del", "b"}, {"get", "a"}, {"getdel", "a"}}});
  CAF_CHECK(block.status == operation_status::too_large);
  auto native
    = run(transaction{{}, {{step::get, "b"}, {step::remove, "b"}}}, {1, 2});
  CAF_CHECK(native.status == operation_status::too_large);
  CAF_CHECK(call({"getdel", "b"}).code() == covey::errc::value_too_large);
  CAF_CHECK_EQUAL(call({"get", "a"}).text, value);
  CAF_CHECK_EQUAL(call({"strlen", "b"}).number, 1200);
  page_request all;
  all.max_bytes = 10'000;
  CAF_CHECK(run(all).status == operation_status::ok);
}

CAF_TEST(deletion keeps up with commands that replace many rows) {
  for (auto size : {300, 20'000}) {
    for (int round = 0; round < 4; ++round) {
      call({"del", "s"});
      fill_set("s", size);
      do {
        leader->do_chores(context, 0);
        commit();
      } while (leader->owes_chores());
      CAF_CHECK_LESS(stored.count("d"), static_cast<size_t>(size) + 10);
    }
  }
}

CAF_TEST(elapsed time stops a pipeline early but fails no transaction) {
  us_per_look = 1000;
  command_list list{command_mode::atomic, {}, {1000, {"incr", "other"}}};
  CAF_CHECK(run(list).status == operation_status::ok);
  list = {command_mode::pipeline, {}, {1000, {"incr", "n"}}};
  auto done = run_list(list).items.size();
  CAF_CHECK(done > 0 && done < 20);
  CAF_CHECK_EQUAL(call({"get", "n"}).text, std::to_string(done));
}

CAF_TEST(deleting many collections reads each of their rows about once) {
  for (size_t count : {3'000U, 12'000U}) {
    line remove{"del"};
    for (size_t i = 0; i < count; ++i)
      call({"sadd", remove.emplace_back(std::to_string(i)), "member"});
    commit();
    call(remove);
    commit();
    stored.scanned_rows = 0;
    while (leader->has_chores(context.now_ms, true)) {
      leader->do_chores(context, 2000);
      commit();
    }
    CAF_CHECK_LESS(stored.scanned_rows, 3 * count);
    CAF_CHECK_EQUAL(stored.count("d") + stored.count("g"), 0U);
  }
}

CAF_TEST(a reply may be as large as the writes but is not kept for a retry) {
  std::string value(5000, 'v');
  call({"set", "a", value});
  context.limits.bytes_returned = options.batch_bytes = 1000;
  auto x = batch_of(command_list{
    command_mode::atomic, {}, {{"set", "b", value}, {"getdel", "a"}}});
  CAF_CHECK(decode_reply(run_batch(x).bytes).value().items.at(1).text == value);
  CAF_CHECK_LESS(commit().size(), 6000U);
  auto retry = decode_reply(run_batch(x).bytes).value();
  CAF_CHECK(retry.code() == covey::errc::timed_out);
}

CAF_TEST(a full disk accepts only what frees space) {
  call({"hset", "h", "a", "1", "b", "2"});
  context.disk_full = true;
  CAF_CHECK(call({"set", "k", "v"}).code() == covey::errc::disk_full);
  auto refusal = call({"hset", "h", "c", "3"});
  CAF_CHECK(refusal.code() == covey::errc::disk_full);
  CAF_CHECK_EQUAL(refusal.text.substr(0, 16), "the disk is full");
  CAF_CHECK_EQUAL(call({"hdel", "h", "a"}).number, 1);
  CAF_CHECK_EQUAL(call({"del", "h"}).number, 1);
}

CAF_TEST(an expired key does not return when the clock goes back) {
  call({"set", "k", "v", "px", "100"});
  context.now_ms += 100;
  context.may_expire = false;
  CAF_CHECK_EQUAL(call({"exists", "k"}).number, 1);
  context.may_expire = true;
  CAF_CHECK_EQUAL(call({"exists", "k"}).number, 0);
  commit();
  elect();
  context.now_ms -= 100;
  CAF_CHECK_EQUAL(call({"exists", "k"}).number, 0);
}

CAF_TEST(a new leader deletes expired keys that nobody reads) {
  for (int i = 0; i < 300; ++i)
    call({"set", std::to_string(i), "v", "px", std::to_string(1 + i)});
  commit();
  elect();
  context.now_ms += 200;
  finish_chores();
  CAF_CHECK_EQUAL(stored.count("d"), 2 * 100U);
  context.now_ms += 100;
  finish_chores();
  CAF_CHECK_EQUAL(stored.count("d"), 0U);
}

CAF_TEST(WATCH notices every kind of change) {
  auto absent = watch("k");
  call({"set", "other", "v"});
  CAF_CHECK(exec_runs(absent));
  call({"set", "k", "v", "px", "100"});
  auto present = watch("k");
  CAF_CHECK(!exec_runs(absent));
  call({"set", "k", "v", "px", "100"});
  CAF_CHECK(!exec_runs(present));
  present = watch("k");
  commit();
  elect();
  CAF_CHECK(exec_runs(present));
  context.now_ms += 100;
  CAF_CHECK(!exec_runs(present));
  CAF_CHECK(!exec_runs(absent));
  absent = watch("k");
  call({"set", "k", "v"});
  call({"del", "k"});
  CAF_CHECK(!exec_runs(absent));
}

CAF_TEST(a client that watches many keys aborts no other transaction) {
  auto untouched = watch("untouched");
  auto touched = watch("touched");
  call({"set", "touched", "v"});
  call({"del", "touched"});
  for (int round = 0; round < 3; ++round) {
    command_list many{command_mode::watch, {}, {}};
    for (int i = 0; i < 35'000; ++i)
      many.watched.push_back({std::to_string(round * 35'000 + i), {}});
    CAF_REQUIRE(run(many).status == operation_status::ok);
  }
  CAF_CHECK(exec_runs(untouched));
  CAF_CHECK(!exec_runs(touched));
  call({"set", "untouched", "v"});
  procedure_table procedures;
  procedures.add(row_procedure("flushdb", on_rows::flushdb));
  options.procedures = &procedures;
  call({"flushdb"});
  watch("untouched");
  CAF_CHECK(!exec_runs(untouched));
}

CAF_TEST(versions rise across deletes and serve for compare-and-set) {
  auto put_if = [this](write_version expected) {
    return transact({{{condition::has_version, "k", expected}},
                     {{step::put, "k", "v"}, {step::get, "k"}}});
  };
  auto first = put_if({});
  CAF_REQUIRE(first.applied);
  auto version = first.steps[0].version;
  auto failed = put_if({});
  CAF_CHECK(!failed.applied && failed.steps[1].version == version);
  call({"del", "k"});
  CAF_CHECK(!put_if(version).applied);
  CAF_CHECK(version < put_if({}).steps[0].version);
}

CAF_TEST(a failed increment discards the transaction) {
  call({"set", "text", "x"});
  auto result = run(transaction{
    {}, {{step::put, "k", "v"}, {step::increment, "text", {}, 0, 0, 1}}});
  CAF_CHECK(result.status == operation_status::invalid);
  CAF_CHECK_EQUAL(call({"exists", "k"}).number, 0);
}

CAF_TEST(a duplicate batch gets the stored result even if nothing changed) {
  auto first = batch_of(command_list{command_mode::atomic, {}, {{"del", "k"}}});
  auto result = run_batch(first);
  auto other_lane = batch_of(transaction{{}, {{step::put, "k", "v"}}});
  other_lane.lane = 3;
  run_batch(other_lane);
  commit();
  elect();
  CAF_CHECK_EQUAL(run_batch(first).bytes, result.bytes);
  CAF_CHECK_EQUAL(call({"exists", "k"}).number, 1);
  CAF_CHECK(!leader->run({1, 1}, first, context));
}

CAF_TEST(only a batch without changes and request IDs goes unlogged) {
  auto is_logged = [this](line command, request_id id = {}) {
    auto x = batch_of(
      command_list{command_mode::pipeline, {}, {std::move(command)}}, id);
    x.may_go_unlogged = true;
    run_batch(x);
    auto has_effects = !commit().empty();
    CAF_CHECK_EQUAL(has_effects, leader->last_run() != batch_run::unlogged);
    return has_effects;
  };
  CAF_CHECK(!is_logged({"rpop", "k"}));
  CAF_CHECK(is_logged({"rpop", "k"}, {1, 1}));
  CAF_CHECK(is_logged({"set", "k", "v", "nx", "px", "10"}));
  CAF_CHECK(!is_logged({"set", "k", "w", "nx"}));
  context.now_ms += 10;
  CAF_CHECK(is_logged({"del", "k"}));
}

CAF_TEST(a bulk load replaces keys and a restore keeps them) {
  call({"set", "loaded", "old"});
  call({"set", "restored", "old"});
  context.default_ttl_ms = 5000;
  auto result
    = transact({{},
                {{step::load, "loaded", "new"},
                 {step::restore, "restored", "new"},
                 {step::restore, "lasting", "new"},
                 {step::load, "dated", "new", 0, context.now_ms + 70}}});
  CAF_CHECK(result.applied && result.steps.empty());
  CAF_CHECK_EQUAL(call({"get", "loaded"}).text, "new");
  CAF_CHECK_EQUAL(call({"get", "restored"}).text, "old");
  CAF_CHECK_EQUAL(call({"pttl", "loaded"}).number, 5000);
  CAF_CHECK_EQUAL(call({"pttl", "lasting"}).number, -1);
  CAF_CHECK_EQUAL(call({"pttl", "dated"}).number, 70);
}

CAF_TEST(two starts with one boot generation each get their own results) {
  auto increment = [this](uint64_t boot_generation, uint64_t random) {
    auto x = batch_of(command_list{command_mode::atomic, {}, {{"incr", "n"}}});
    x.number = {boot_generation, first_batch_sequence(random)};
    auto result = decode_reply(run_batch(x).bytes).value().items.at(0).number;
    commit();
    elect();
    return result;
  };
  // The second pass consists of duplicates.
  for (int pass = 0; pass < 2; ++pass) {
    CAF_CHECK_EQUAL(increment(5, UINT64_MAX / 2), 1);
    CAF_CHECK_EQUAL(increment(5, UINT64_MAX / 4), 2);
    CAF_CHECK_EQUAL(increment(5, UINT64_MAX), 3);
  }
  CAF_CHECK_EQUAL(increment(6, 0), 4);
  CAF_CHECK_EQUAL(stored.count("s"), 1U);
}

CAF_TEST(request ids are deleted although no leader lasts their retention) {
  transaction increment{{}, {{step::increment, "n", {}, 0, 0, 1}}};
  auto change_leader = [this] {
    now_us += options.request_retention_ms * 300;
    finish_chores();
    // Each node has its own monotonic clock.
    now_us = term % 2 == 0 ? 0 : 1'000'000'000;
    elect();
  };
  for (auto is_from_release : {false, true}) {
    auto first = run(increment, {1, 2});
    commit();
    if (is_from_release) {
      stored.rows.erase(stored.rows.lower_bound("t"), stored.rows.end());
      elect();
    }
    for (int i = 0; i < 3; ++i)
      change_leader();
    CAF_CHECK_EQUAL(run(increment, {1, 2}).bytes, first.bytes);
    change_leader();
    CAF_CHECK_EQUAL(stored.count("q") + stored.count("r") + stored.count("t"),
                    0U);
  }
}

CAF_TEST(a request id is remembered for the retention time and no longer) {
  transaction increment{{}, {{step::increment, "n", {}, 0, 0, 1}}};
  auto first = run(increment, {1, 2});
  commit();
  now_us += options.request_retention_ms * 999;
  finish_chores();
  CAF_CHECK_EQUAL(run(increment, {1, 2}).bytes, first.bytes);
  now_us += 2'000'000;
  finish_chores();
  CAF_CHECK_EQUAL(stored.count("q") + stored.count("r"), 0U);
  CAF_CHECK_EQUAL(call({"get", "n"}).text, "1");
}

CAF_TEST(pages return each key once even within a large slot) {
  context.hash_tags = true;
  for (int i = 0; i < 600; ++i)
    call({"set", (i % 2 == 0 ? "{a}" : "") + std::to_string(i), "value"});
  page_request request;
  request.max_bytes = 200;
  std::multiset<std::string> keys;
  while (request.slot < slot_count) {
    auto page = decode_page_result(run(request).bytes).value();
    CAF_REQUIRE_LESS(page.entries.size(), 100U);
    for (const auto& entry : page.entries)
      keys.insert(entry.first);
    request.slot = page.next_slot;
    request.after_key = page.next_after_key;
  }
  CAF_CHECK_EQUAL(keys.size(), 600U);
  CAF_CHECK_EQUAL(std::set<std::string>(keys.begin(), keys.end()).size(), 600U);
}

CAF_TEST(a key of another partition and a malformed operation are refused) {
  context.initial_range.end = slot_of("k", false);
  CAF_CHECK(call({"set", "k", "v"}).is_error());
  auto x = batch_of(transaction{});
  x.items[0].operation = std::string{"\x00\x01\x00\x01\x00\x00\x00", 7};
  CAF_CHECK(run_batch(x).status == operation_status::invalid);
}

CAF_TEST(a repeated script travels once per operation) {
  std::string script(1 << 20, 'x');
  command_list list;
  list.commands
    = {{"eval", script, "0"}, {"time"}, {"eval", script + "y", "0"}};
  list.commands.resize(10, {"eval_ro", script, "1", "k"});
  CAF_CHECK_LESS(encode_operation(list).size(), 3 * script.size());
  // More than references may expand to.
  list.commands.resize(40, {"eval", script, "0"});
  auto decoded = decode_operation(encode_operation(list));
  CAF_REQUIRE(decoded);
  auto& [mode, watched, commands, waiter, ttl_ms, references, sources]
    = std::get<command_list>(*decoded);
  for (size_t i = 0; i < references.size(); ++i)
    if (references[i] != 0)
      commands[i][1] = commands[references[i] - 1][1];
  CAF_CHECK(commands == list.commands);
  // One command, which refers to itself.
  CAF_CHECK(!decode_operation({"\0\0\0\1\1\2\0\0\0\0", 10}));
  CAF_CHECK(decode_operation({"\0\0\0\1\0\2\0\0\0\0", 10}));
}

CAF_TEST(the ttl of a request applies only to the keys that it creates) {
  auto increment = [&](const char* key, uint64_t ttl_ms) {
    run_list({command_mode::atomic, {}, {{"incr", key}}, 0, ttl_ms});
    return run_list({command_mode::atomic, {}, {{"pttl", key}}})
      .items.at(0)
      .number;
  };
  CAF_CHECK_EQUAL(increment("a", 5'000), 5'000);
  CAF_CHECK_EQUAL(increment("a", 9'000), 5'000);
  CAF_CHECK_EQUAL(increment("b", 0), -1);
  CAF_CHECK_EQUAL(increment("b", 9'000), -1);
}

CAF_TEST(a count leaves out expired keys and reads no others) {
  for (int i = 0; i < 100; ++i)
    call({"set", "kept" + std::to_string(i), "v"});
  call({"set", "brief", "v", "px", "10"});
  commit();
  context.now_ms += 10;
  auto count = [this](std::string prefix) {
    count_request x{{0, slot_count - 1, {}, std::move(prefix), 1 << 20, true}};
    return decode_page_result(run(x).bytes).value_or(page_result{});
  };
  auto scanned = stored.scanned_rows;
  auto all = count("");
  CAF_CHECK(all.counted_keys == 100U && all.entries.empty());
  CAF_CHECK_LESS(stored.scanned_rows - scanned, 5U);
  auto some = count("kept1");
  CAF_CHECK(!some.counted_keys && some.entries.size() == 11);
}

CAF_TEST(a read of one field has the version of its hash and no other field) {
  call({"hset", "h", "a", "1", "b", "2"});
  auto read = [this](key_step::kind what, const char* field) {
    return transact({{}, {{what, "h", field}}}).steps.at(0);
  };
  auto one = read(key_step::kind::get_field, "b");
  CAF_CHECK(one.value == encode_items({{"b", "2"}}, value_kind::hash));
  CAF_CHECK(one.version == read(key_step::kind::get, "").version);
  CAF_CHECK(read(key_step::kind::get_field, "c").value
            == encode_items({}, value_kind::hash));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace executor_test
