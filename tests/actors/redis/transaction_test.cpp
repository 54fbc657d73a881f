#define CAF_SUITE redis.transaction

#include "covey/actors/redis/commands/redis_commands.hpp"
#include "covey/tests/actors/redis/fake_host.hpp"

#include <caf/test/unit_test.hpp>

namespace transaction_test {

using namespace covey;

CAF_TEST_FIXTURE_SCOPE(tests, test::session_fixture)

CAF_TEST(a transaction on one key is one request) {
  send("MULTI", "MSET a 1", "INCR a", "MGET a", "EXEC");
  host.respond();
  CAF_CHECK(host.pending.empty());
  CAF_CHECK_EQUAL(replies(), "+OK +QUEUED +QUEUED +QUEUED *3 +OK :2 *1 $1 2");
}

CAF_TEST(an invalid command aborts only its own transaction) {
  for (const auto* line : {"NOSUCH", "GET", "EXEC now"}) {
    run("MULTI", "SET a 1", line, "SET a 2");
    CAF_CHECK_EQUAL(run("EXEC").substr(0, 10), "-EXECABORT");
    CAF_CHECK_EQUAL(run("MULTI", "GET a", "EXEC"), "+OK +QUEUED *1 $-1");
  }
}

CAF_TEST(a write to a watched key cancels the transaction) {
  run("WATCH a", "SET a 1", "MULTI", "INCR a");
  CAF_CHECK_EQUAL(run("EXEC", "GET a"), "*-1 $1 1");
  run("WATCH a", "SET a 1", "UNWATCH", "MULTI", "INCR a", "UNWATCH");
  CAF_CHECK_EQUAL(run("EXEC"), "*2 :2 +OK");
}

CAF_TEST(SELECT is rejected after WATCH) {
  run("WATCH a", "MULTI", "SELECT 0");
  CAF_CHECK_EQUAL(run("EXEC").substr(0, 10), "-EXECABORT");
}

CAF_TEST(DISCARD and RESET drop the queued commands) {
  for (const auto* line : {"DISCARD", "RESET"}) {
    run("MULTI", "SET a 1", line);
    CAF_CHECK_EQUAL(run("EXEC", "GET a"), "-ERR EXEC without MULTI $-1");
  }
}

CAF_TEST(a transaction completes after its session is destroyed) {
  send("MULTI", "SET a 1", "DBSIZE", "SET b 2", "EXEC");
  session = connect();
  host.respond_to_all();
  CAF_CHECK_EQUAL(run("EXISTS a b"), ":2");
}

CAF_TEST(a queue that exceeds its limit is released) {
  redis::multi_queue queue;
  redis::redis_request request{redis::redis_commands(),
                               std::vector<std::string>{"ping"}};
  queue.open();
  CAF_CHECK(!queue.add(request, queue.max_bytes, host.memory()).is_error());
  CAF_CHECK(queue.add(request, 1, host.memory()).is_error());
  CAF_CHECK_EQUAL(queue.bytes(), 0u);
  CAF_CHECK(!queue.close());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace transaction_test
