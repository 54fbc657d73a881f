#define CAF_SUITE redis.commands

#include "covey/actors/redis/commands/redis_commands.hpp"
#include "covey/tests/actors/redis/fake_host.hpp"

#include <caf/test/unit_test.hpp>

#include <cctype>
#include <cstdlib>

namespace commands_test {

using namespace covey;

CAF_TEST_FIXTURE_SCOPE(tests, test::session_fixture)

CAF_TEST(every row replies inside and outside a transaction) {
  for (const auto& spec : redis::redis_commands().rows()) {
    std::string line{spec.name};
    for (auto i = 1; i < std::abs(spec.arity); ++i)
      line += " 1";
    session = connect();
    CAF_CHECK(!run(line).empty());
    run("MULTI", line, line, "EXEC");
    CAF_CHECK(session->is_idle());
    CAF_CHECK(spec.single_key_form.empty()
              || redis::redis_commands().find(spec.single_key_form) != nullptr);
  }
}

CAF_TEST(neither clients nor scripts can call the procedures of other ports) {
  CAF_CHECK_EQUAL(run("FOREIGN k").substr(0, 20), "-ERR unknown command");
  CAF_CHECK_NOT_EQUAL(
    run("MULTI", "INCR k", "FOREIGN k", "EXEC").find("EXECABORT"),
    std::string::npos);
  CAF_CHECK_EQUAL(
    run(R"x(EVAL "return redis.call('foreign', KEYS[1])" 1 k)x").substr(0, 26),
    "-ERR Unknown Redis command");
}

CAF_TEST(only the name of a row finds it in any case) {
  const auto& commands = redis::redis_commands();
  for (const auto& row : commands.rows()) {
    std::string name{row.name};
    if (name.empty())
      continue;
    name.front() = static_cast<char>(std::toupper(name.front()));
    CAF_CHECK(commands.find(name) == &row);
    CAF_CHECK(commands.find('\0' + name) == nullptr);
    name.front() = '?';
    CAF_CHECK(commands.find(name) == nullptr);
  }
}

CAF_TEST(rows give the key positions) {
  CAF_CHECK_EQUAL(run("COMMAND GETKEYS MsEt a 1 b 2"), "*2 $1 a $1 b");
  CAF_CHECK_EQUAL(run("COMMAND GETKEYS EVAL s 1 a b"), "*1 $1 a");
  CAF_CHECK_EQUAL(run("COMMAND GETKEYS EVAL s 9 a"), "*1 $1 a");
  CAF_CHECK_EQUAL(run("COMMAND INFO post object|encoding"), "*2 $-1 $-1");
}

CAF_TEST(commands on several keys combine their replies) {
  CAF_CHECK_EQUAL(run("MSETNX a 1 b 2", "MSETNX b 3 c 4"), ":1 :0");
  CAF_CHECK_EQUAL(run("RENAME a c", "MGET a b c"), "+OK *3 $-1 $1 2 $1 1");
  CAF_CHECK_EQUAL(run("EXISTS a b b", "UNLINK a b c"), ":2 :2");
}

CAF_TEST(an empty result deletes the destination) {
  run("SADD a x", "SADD b y");
  CAF_CHECK_EQUAL(run("SUNIONSTORE c a b", "SINTERSTORE c a b", "EXISTS c"),
                  ":2 :0 :0");
}

CAF_TEST(a partly applied command is not reported as retryable) {
  host.failures["b"] = errc::overloaded;
  CAF_CHECK_EQUAL(run("SET b 2").substr(0, 9), "-TRYAGAIN");
  CAF_CHECK_EQUAL(run("MSET a 1 b 2").substr(0, 8), "-UNKNOWN");
}

CAF_TEST(scripts call commands on their declared key) {
  CAF_CHECK_EQUAL(run(R"(EVAL "return redis.call('mset', 'a', 1) " 1 a)"),
                  "+OK");
  CAF_CHECK_EQUAL(run(R"(EVAL_RO "return redis.call('mget', 'a') " 1 a)"),
                  "*1 $1 1");
  CAF_CHECK_EQUAL(run(R"(EVAL "return redis.call('time') " 0)"),
                  "*2 $1 5 $1 0");
  for (std::string call :
       {"'get', 'b'", "'del', 'a'", "'flushdb'", "'mget', 'a', 'b'"})
    CAF_CHECK_EQUAL(
      run("EVAL_RO \"return redis.call(" + call + ")\" 1 a").substr(0, 4),
      "-ERR");
}

CAF_TEST(EVALSHA runs a script until the cache is flushed) {
  auto line = "EVALSHA " + run("SCRIPT LOAD 'return 7'").substr(4) + " 1 a";
  CAF_CHECK_EQUAL(run(line, "MULTI", line, line, "EXEC"),
                  ":7 +OK +QUEUED +QUEUED *2 :7 :7");
  CAF_CHECK_EQUAL(run("SCRIPT FLUSH", line).substr(0, 13), "+OK -NOSCRIPT");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace commands_test
