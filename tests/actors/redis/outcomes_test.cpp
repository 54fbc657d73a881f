// What commands report and count when they fail or reach a limit.

#define CAF_SUITE redis.outcomes

#include "covey/actors/redis/commands/redis_commands.hpp"
#include "covey/tests/actors/redis/fake_host.hpp"

#include <caf/test/unit_test.hpp>

namespace outcomes_test {

using namespace covey;

namespace {

struct fixture : test::session_fixture {
  size_t puts(errc outcome) {
    return host.counted[{client_verb::put, outcome}];
  }
  size_t gets(errc outcome) {
    return host.counted[{client_verb::get, outcome}];
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(tests, fixture)

CAF_TEST(a command counts once whatever requests it needs) {
  run("PING", "MSET a 1 b 2 c 3", "MGET a b c", "INCR a", "INCR a", "INCR a");
  CAF_CHECK_EQUAL(puts(errc::none), 4u);
  CAF_CHECK_EQUAL(gets(errc::none), 1u);
  run("INCR d", "INCR d", "INCR d");
  CAF_CHECK_GREATER(host.shared_writes, 0u);
}

CAF_TEST(a failed command counts with its cause) {
  host.failures["full"] = errc::disk_full;
  host.failures["late"] = errc::timed_out;
  run("INCR full", "INCR full", "INCR full", "GET late", "SET a x", "INCR a",
      "GET");
  CAF_CHECK_EQUAL(puts(errc::disk_full), 3u);
  CAF_CHECK_EQUAL(gets(errc::timed_out), 1u);
  CAF_CHECK_EQUAL(puts(errc::none), 1u);
  CAF_CHECK_EQUAL(puts(errc::bad_message), 1u);
  CAF_CHECK_EQUAL(gets(errc::bad_message), 1u);
}

CAF_TEST(the commands of a transaction count when it runs) {
  host.failures["full"] = errc::disk_full;
  run("MULTI", "SET a 1", "DISCARD", "MULTI", "SET a x", "INCR a", "GET a");
  CAF_CHECK(host.counted.empty());
  run("EXEC", "MULTI", "INCR full", "INCR full", "EXEC");
  CAF_CHECK_EQUAL(puts(errc::none), 1u);
  CAF_CHECK_EQUAL(puts(errc::bad_message), 1u);
  CAF_CHECK_EQUAL(puts(errc::disk_full), 2u);
  CAF_CHECK_EQUAL(gets(errc::none), 1u);
  CAF_CHECK_EQUAL(host.port->monitor.statistics.of("set").calls, 1u);
  CAF_CHECK_EQUAL(host.port->monitor.statistics.of("incr").failed, 3u);
}

CAF_TEST(a command counts after its session has ended) {
  send("SET a 1");
  session = connect();
  host.respond_to_all();
  CAF_CHECK_EQUAL(puts(errc::none), 1u);
}

CAF_TEST(the reply limit never drops what a write has removed) {
  std::string value(600, 'v');
  run("MSET a " + value + " b " + value + " c " + value);
  host.reply_limit = 500;
  CAF_CHECK_EQUAL(run("GET a").substr(0, 14), "-ERR the reply");
  CAF_CHECK_EQUAL(run("GETDEL a"), "$600 " + value);
  run("MULTI", "GETDEL b", "GETDEL c");
  CAF_CHECK_EQUAL(run("EXEC").substr(0, 613), "*2 $600 " + value + " -ERR");
  CAF_CHECK_EQUAL(run("EXISTS b", "EXISTS c"), ":0 :1");
}

CAF_TEST(a script whose reply is too large is rolled back) {
  auto result
    = run("EVAL \"redis.call('set', KEYS[1], 1) local t = {} t[1] = t "
          "return t\" 1 a");
  CAF_CHECK_NOT_EQUAL(result.find("too large"), std::string::npos);
  CAF_CHECK_EQUAL(run("EXISTS a"), ":0");
}

CAF_TEST(a key that is too large fails a command before its first write) {
  send("MSET a 1 " + std::string(2000, 'k') + " 2");
  CAF_CHECK(host.pending.empty());
  CAF_CHECK_EQUAL(replies().substr(0, 25), "-ERR the key is too large");
}

CAF_TEST(FLUSHALL says when it has flushed only some databases) {
  host.failures["users"] = errc::unavailable;
  CAF_CHECK_EQUAL(run("FLUSHALL").substr(0, 8), "-UNKNOWN");
  host.failures["carts"] = errc::unavailable;
  CAF_CHECK_EQUAL(run("FLUSHALL"), "-ERR not applied");
}

CAF_TEST(a wait is charged for each key and refused beyond the budget) {
  key_group group{1};
  group.add("0");
  auto wait_for = [&](size_t keys) {
    std::vector<std::string> line(keys + 2, "0");
    line.front() = "blpop";
    auto error = std::make_shared<std::string>();
    host.port->blocked.run(
      session->client(), *redis::redis_commands().find("blpop"),
      std::move(line), group, true, [error](const core::reply& x) {
        *error = x.text;
      });
    return *error;
  };
  CAF_CHECK_EQUAL(wait_for(200'000).substr(0, 3), "OOM");
  CAF_CHECK_EQUAL(wait_for(1000), "");
  CAF_CHECK_GREATER(host.memory().held(), 500'000u);
  host.failures["0"] = errc::unavailable;
  host.respond_to_all();
  CAF_CHECK_EQUAL(host.memory().held(), 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace outcomes_test
