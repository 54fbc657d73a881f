#define CAF_SUITE redis.session

#include "covey/tests/actors/redis/fake_host.hpp"

#include <caf/test/unit_test.hpp>

namespace session_test {

using namespace covey;

CAF_TEST_FIXTURE_SCOPE(tests, test::session_fixture)

CAF_TEST(replies keep the order of the commands) {
  run("MSET a 1 b 2");
  send("GET a", "GET b");
  host.respond(1);
  CAF_CHECK(session->output().empty());
  CAF_CHECK_EQUAL(replies(), "$1 1 $1 2");
}

CAF_TEST(a read waits for an earlier write of the same key) {
  send("SET a 1", "GET a");
  CAF_CHECK_EQUAL(host.pending.size(), 1u);
  CAF_CHECK_EQUAL(replies(), "+OK $1 1");
}

CAF_TEST(an exclusive command waits for all earlier commands) {
  send("SET a 1", "DBSIZE", "SET b 1");
  CAF_CHECK_EQUAL(host.pending.size(), 1u);
  CAF_CHECK_EQUAL(replies(), "+OK :1 +OK");
}

CAF_TEST(pipelined updates of one key share a request) {
  send("INCR a", "INCR a", "INCR a");
  host.respond();
  host.respond();
  CAF_CHECK(host.pending.empty());
  CAF_CHECK_EQUAL(replies(), ":1 :2 :3");
}

CAF_TEST(a delete does not share its request with the writes after it) {
  session->feed("DEL a\r\nHSET a f v\r\n");
  CAF_CHECK_EQUAL(
    host.pending.at(0).op.as<client_mutate>().transaction->steps.size(), 1u);
  CAF_CHECK_EQUAL(replies(), ":0 :1");
}

CAF_TEST(a pipelined update follows a change of database and level) {
  send("INCR a", "SELECT 1", "COVEY.CONSISTENCY ALL", "INCR a");
  CAF_CHECK_EQUAL(host.pending.at(0).op.keyspace, core::keyspace_id("carts"));
  host.respond();
  const auto& second = host.pending.at(0).op;
  CAF_CHECK_EQUAL(second.keyspace, core::keyspace_id("users"));
  CAF_CHECK(second.level.level == core::consistency_level::all);
  replies();
}

CAF_TEST(only an unconditional SET is sent as a put) {
  send("SET a 1 PX 7", "SET b 1 NX");
  CAF_CHECK_EQUAL(host.pending.at(0).op.as<client_put>().expires_at_ms, 5'007u);
  CAF_CHECK(host.pending.at(1).op.is<client_mutate>());
}

CAF_TEST(commands require authentication again after RESET) {
  host.set_file_users({"default"});
  session = connect();
  CAF_CHECK_EQUAL(run("GET a"), "-NOAUTH Authentication required.");
  CAF_CHECK_EQUAL(run("AUTH secret", "GET a", "RESET"), "+OK $-1 +RESET");
  CAF_CHECK_EQUAL(run("MULTI"), "-NOAUTH Authentication required.");
}

CAF_TEST(nothing runs after QUIT or an HTTP request) {
  for (const auto* line : {"QUIT", "POST / HTTP/1.1", "Host: x"}) {
    session = connect();
    send(line, "SET a 1");
    CAF_CHECK(host.pending.empty());
    replies();
    CAF_CHECK(session->ends());
  }
}

CAF_TEST(HELLO selects the protocol version) {
  run("HELLO 3", "HSET h f v");
  CAF_CHECK_EQUAL(run("GET a", "HGETALL h"), "_ %1 $1 f $1 v");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace session_test
