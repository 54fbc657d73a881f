// Commands on one value, as Redis answers them.

#define CAF_SUITE core.value_command

#include "covey/core/redis/value_command.hpp"
#include "covey/tests/core/redis/redis_calls.hpp"

#include <caf/test/unit_test.hpp>

#include <sstream>

namespace value_command_test {

using namespace covey::core;

namespace {

constexpr uint64_t now_ms = 1'000'000;

/// One key, and what commands make of it.
struct key_fixture {
  std::string shown(const reply& x) {
    switch (x.what) {
      case reply::kind::nil:
        return "nil";
      case reply::kind::integer:
        return std::to_string(x.number);
      case reply::kind::bulk:
        return "\"" + x.text + "\"";
      default:
        return x.text;
    }
  }
  /// `text` without the key, which comes after the name.
  std::string run(const std::string& text) {
    std::istringstream in{text};
    std::vector<std::string> xs;
    for (std::string word; in >> word;) {
      xs.push_back(word);
      if (xs.size() == 1)
        xs.emplace_back("key");
    }
    state.changed = false;
    command_context context;
    context.now_ms = now_ms;
    context.max_value_bytes = 100;
    auto answer = test::call_on_value(xs, state, context);
    // It comes through between nodes.
    CAF_CHECK_EQUAL(shown(decode_reply(encode(answer)).value()), shown(answer));
    return shown(answer);
  }
  value_state state;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(value_command_tests, key_fixture)

CAF_TEST(strings) {
  CAF_CHECK_EQUAL(run("get"), "nil");
  CAF_CHECK_EQUAL(run("SET a"), "OK");
  CAF_CHECK_EQUAL(run("get"), "\"a\"");
  CAF_CHECK_EQUAL(run("set b nx"), "nil");
  CAF_CHECK_EQUAL(run("set b xx get"), "\"a\"");
  CAF_CHECK_EQUAL(run("set c ifeq a"), "nil");
  CAF_CHECK_EQUAL(run("set c ifeq b"), "OK");
  CAF_CHECK_EQUAL(run("setnx d"), "0");
  CAF_CHECK_EQUAL(run("getset d"), "\"c\"");
  CAF_CHECK_EQUAL(run("append ef"), "3");
  CAF_CHECK_EQUAL(run("getrange 1 -1"), "\"ef\"");
  CAF_CHECK_EQUAL(run("getrange 5 9"), "\"\"");
  CAF_CHECK_EQUAL(run("setrange 4 x"), "5");
  CAF_CHECK_EQUAL(run("strlen"), "5");
  CAF_CHECK_EQUAL(run("setrange 100 x"),
                  "ERR string exceeds maximum allowed size "
                  "(limits.value-bytes)");
  CAF_CHECK_EQUAL(run("delifeq no"), "0");
  CAF_CHECK_EQUAL(run("getdel"), std::string("\"def\0x\"", 7));
  CAF_CHECK_EQUAL(run("type"), "none");
  CAF_CHECK_EQUAL(run("del"), "0");
}

CAF_TEST(numbers) {
  CAF_CHECK_EQUAL(run("incr"), "1");
  CAF_CHECK_EQUAL(run("incrby 9223372036854775806"), "9223372036854775807");
  CAF_CHECK_EQUAL(run("incr"), "ERR increment or decrement would overflow");
  CAF_CHECK(!state.changed);
  CAF_CHECK_EQUAL(run("decrby -9223372036854775808"),
                  "ERR decrement would overflow");
  run("set 10.5");
  CAF_CHECK_EQUAL(run("incr"), "ERR value is not an integer or out of range");
  CAF_CHECK_EQUAL(run("incrbyfloat 0.1"), "\"10.6\"");
  CAF_CHECK_EQUAL(run("incrbyfloat -10.6"), "\"0\"");
  for (const auto* none : {"x", "1e5000", "1e-5000"})
    CAF_CHECK_EQUAL(run(std::string{"incrbyfloat "} + none),
                    "ERR value is not a valid float");
  run("set 007");
  CAF_CHECK_EQUAL(run("incr"), "ERR value is not an integer or out of range");
  run("del");
  CAF_CHECK_EQUAL(run("setbit 7 1"), "0");
  CAF_CHECK_EQUAL(run("getbit 7"), "1");
  CAF_CHECK_EQUAL(run("bitcount"), "1");
}

CAF_TEST(expiry) {
  run("set a ex 10");
  CAF_CHECK_EQUAL(run("ttl"), "10");
  CAF_CHECK_EQUAL(run("incrby x"),
                  "ERR value is not an integer or out of range");
  run("append b");
  CAF_CHECK_EQUAL(run("pttl"), "10000");
  CAF_CHECK_EQUAL(run("expire 5 gt"), "0");
  CAF_CHECK_EQUAL(run("expire 20 gt"), "1");
  CAF_CHECK_EQUAL(run("expiretime"), "1020");
  CAF_CHECK_EQUAL(run("persist"), "1");
  CAF_CHECK_EQUAL(run("ttl"), "-1");
  CAF_CHECK_EQUAL(run("expire 5 xx"), "0");
  CAF_CHECK_EQUAL(run("getex px 5"), "\"ab\"");
  CAF_CHECK_EQUAL(run("set c keepttl"), "OK");
  CAF_CHECK_EQUAL(run("pttl"), "5");
  CAF_CHECK_EQUAL(run("set c ex 0"),
                  "ERR invalid expire time in 'set' command");
  CAF_CHECK_EQUAL(run("expire -1"), "1");
  CAF_CHECK_EQUAL(run("ttl"), "-2");
}

CAF_TEST(one large field is not given without end) {
  std::string large(1 << 20, 'x');
  state.value = encode_items({{"f", large}}, value_kind::hash);
  CAF_CHECK_EQUAL(run("hrandfield -1000000 withvalues").substr(0, 21),
                  "ERR the reply is too ");
  state.value = encode_items({{large, ""}}, value_kind::set);
  CAF_CHECK_EQUAL(run("srandmember -1000000").substr(0, 21),
                  "ERR the reply is too ");
}

CAF_TEST(what is wrong is said as Redis does) {
  CAF_CHECK_EQUAL(run("get more"),
                  "ERR wrong number of arguments for 'get' command");
  CAF_CHECK_EQUAL(run("set a nx xx"), "ERR syntax error");
  CAF_CHECK_EQUAL(run("set a ex"), "ERR syntax error");
  CAF_CHECK_EQUAL(run("set a ex 5 keepttl"), "ERR syntax error");
  CAF_CHECK(run("foo").find("ERR unknown command 'foo'") == 0);
}

CAF_TEST(only an unconditional SET is a blind write) {
  const auto& set = *find_value_command("SET");
  CAF_CHECK(set.is_blind_write({"SET", "k", "v", "EX", "5"}));
  CAF_CHECK(!set.is_blind_write({"SET", "k", "v", "NX"}));
  CAF_CHECK(!set.is_blind_write({"SET", "k", "v", "EX", "5", "GET"}));
  CAF_CHECK(!find_value_command("INCR")->is_blind_write({"INCR", "k"}));
}

CAF_TEST(ranges begin and end where those of Redis do) {
  run("set hello");
  CAF_CHECK_EQUAL(run("getrange 0 -6"), "\"h\"");
  CAF_CHECK_EQUAL(run("getrange -1 -3"), "\"\"");
  CAF_CHECK_EQUAL(run("getrange -100 2"), "\"hel\"");
  // 0x68 0x65 0x6c 0x6c 0x6f
  CAF_CHECK_EQUAL(run("bitcount"), "21");
  CAF_CHECK_EQUAL(run("bitcount 0 -1"), "21");
  CAF_CHECK_EQUAL(run("bitcount 1 1 BYTE"), "4");
  CAF_CHECK_EQUAL(run("bitcount 1 4 bit"), "3");
  CAF_CHECK_EQUAL(run("bitcount -1 -2"), "0");
  CAF_CHECK_EQUAL(run("bitcount 1"), "ERR syntax error");
}

CAF_TEST(conditions of an expiry exclude each other) {
  CAF_CHECK_EQUAL(run("set a ex 0 ex 100"), "OK");
  CAF_CHECK_EQUAL(run("set a ex 1 px 100"), "ERR syntax error");
  run("set a");
  for (const auto* x : {"expire 0 nx lt", "expire 0 NX XX", "expire 0 gt nx"})
    CAF_CHECK_EQUAL(run(x), "ERR NX and XX, GT or LT options at the same time "
                            "are not compatible");
  CAF_CHECK_EQUAL(run("expire 0 gt lt"),
                  "ERR GT and LT options at the same time are not compatible");
  CAF_CHECK_EQUAL(run("expire 0 xx foo"), "ERR Unsupported option foo");
  CAF_CHECK_EQUAL(run("get"), "\"a\"");
  CAF_CHECK_EQUAL(run("pexpireat 2000999 nx"), "1");
  CAF_CHECK_EQUAL(run("expiretime"), "2001");
  CAF_CHECK_EQUAL(run("expire 9 xx gt"), "0");
  CAF_CHECK_EQUAL(run("del"), "1");
  CAF_CHECK_EQUAL(run("getex ex 0"), "nil");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace value_command_test
