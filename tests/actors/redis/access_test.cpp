// Logins, revocation, and what users see of each other on the Redis port.

#define CAF_SUITE redis.access

#include "covey/tests/actors/redis/test_users.hpp"

#include <caf/test/unit_test.hpp>

namespace access_test {

using namespace covey;

namespace {

using transport = core::transport_identity::kind;

struct fixture : test::access_fixture {
  /// The first word of the reply.
  std::string code(const std::string& line) {
    auto result = run(line);
    return result.substr(0, result.find(' '));
  }
  bool shows(const std::string& line, const std::string& text) {
    return run(line).find(text) != std::string::npos;
  }
  void enforce(bool on) {
    policy.enforced = on;
    host.set_policy(policy);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(tests, fixture)

CAF_TEST(pipelined commands wait for AUTH and then have the usual limits) {
  session = connect();
  session->feed(
    "AUTH writer secret\r\n*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$100000\r\n"
    + std::string(100'000, 'x') + "\r\n");
  CAF_CHECK(session->output().empty());
  CAF_CHECK(session->is_full());
  CAF_CHECK_EQUAL(replies(), "+OK +OK");
}

CAF_TEST(a client that has not logged in cannot fill memory) {
  session = connect();
  for (auto i = 0; i < 100'000 && !session->is_full(); ++i)
    send("PING");
  CAF_CHECK_LESS(session->memory_bytes(), 256U << 10);
  log_in("writer");
  run("RESET");
  CAF_CHECK(shows("*1\r\n$100000", "Protocol error"));
}

CAF_TEST(a login replaces the certificate until RESET) {
  session = connect({transport::client_certificate, "reader"});
  CAF_CHECK_EQUAL(code("AUTH writer wrong"), "-WRONGPASS");
  CAF_CHECK_EQUAL(code("AUTH secret"), "-WRONGPASS");
  CAF_CHECK_EQUAL(run("ACL WHOAMI"), "$6 reader");
  CAF_CHECK_EQUAL(code("HELLO 3 AUTH writer secret"), "%8");
  CAF_CHECK_EQUAL(run("ACL WHOAMI", "SET k v", "RESET"),
                  "$6 writer +OK +RESET");
  CAF_CHECK_EQUAL(code("SET k v"), "-NOPERM");
  session = connect({transport::client_certificate, "writer"});
  CAF_CHECK_EQUAL(code("PING"), "-NOAUTH");
  session = connect({transport::node_certificate, "n1"});
  CAF_CHECK_EQUAL(code("SCRIPT FLUSH"), "+OK");
}

CAF_TEST(a client may leave while its password is checked) {
  session = connect();
  send("HELLO 3 AUTH writer secret");
  session = connect();
  CAF_CHECK_EQUAL(code("PING"), "-NOAUTH");
}

CAF_TEST(commands are checked against the database that they reach) {
  policy.users.back().grants["users"] = core::keyspace_right::read;
  host.set_policy(policy);
  log_in("writer");
  for (const auto* line :
       {"MOVE k 1", "COPY k j DB 1", "COPY k j db 0 REPLACE db 1"})
    CAF_CHECK_EQUAL(code(line), "-NOPERM");
  CAF_CHECK_EQUAL(run("MULTI", "SELECT 1", "GET k"), "+OK +QUEUED +QUEUED");
  CAF_CHECK_EQUAL(code("SET k v"), "-NOPERM");
  CAF_CHECK_EQUAL(code("EXEC"), "-EXECABORT");
  CAF_CHECK_EQUAL(run("SELECT 1", "COPY k j DB 0"), "+OK :0");
  CAF_CHECK_EQUAL(code("MOVE k 0"), "-NOPERM");
  CAF_CHECK_EQUAL(code("COPY k j"), "-NOPERM");
  CAF_CHECK_EQUAL(run("MULTI", "SELECT 0", "SET k v", "EXEC"),
                  "+OK +QUEUED +QUEUED *2 +OK +OK");
}

CAF_TEST(switching access control on closes only connections without a user) {
  enforce(false);
  auto stranger = connect();
  log_in("reader");
  CAF_CHECK_EQUAL(run("SET k 1", "MULTI", "SET k 2"), "+OK +OK +QUEUED");
  enforce(true);
  CAF_CHECK(stranger->kill_reason());
  CAF_CHECK(
    shows("EXEC", "-EXECABORT Transaction discarded because of: NOPERM"));
  CAF_CHECK_EQUAL(run("GET k"), "$1 1");
}

CAF_TEST(losing a right or a password closes the connection) {
  auto writer = log_in("writer");
  auto admin = log_in("admin");
  auto reader = log_in("reader");
  policy.users.back().grants["carts"] = core::keyspace_right::read;
  policy.users.front().passwords.front().salt = "another";
  host.set_policy(policy);
  CAF_CHECK(writer->kill_reason() && admin->kill_reason());
  CAF_CHECK(!reader->kill_reason());
}

CAF_TEST(TLS without a certificate needs a login while access control is off) {
  enforce(false);
  session = connect({transport::anonymous, {}});
  CAF_CHECK_EQUAL(code("AUTH default anything"), "-WRONGPASS");
  CAF_CHECK_EQUAL(code("HELLO 3 AUTH anyone anything"), "-WRONGPASS");
  CAF_CHECK_EQUAL(code("GET k"), "-NOAUTH");
  CAF_CHECK_EQUAL(run("AUTH reader secret", "GET k"), "+OK $-1");
  CAF_CHECK_EQUAL(code("SET k v"), "-NOPERM");
  host.set_file_users({"old"});
  CAF_CHECK_EQUAL(run("AUTH old secret", "SET k v"), "+OK +OK");
}

CAF_TEST(the users file counts only while access control is off) {
  enforce(false);
  host.set_file_users({"old", "removed", "reader"});
  log_in("monitor");
  CAF_CHECK_EQUAL(code("GET k"), "-NOPERM");
  auto old = log_in("old");
  auto removed = log_in("removed");
  auto both = log_in("reader");
  host.set_file_users({"old", "reader"});
  CAF_CHECK(removed->kill_reason() && !old->kill_reason());
  enforce(true);
  CAF_CHECK(old->kill_reason() && !both->kill_reason());
  CAF_CHECK_EQUAL(code("AUTH old secret"), "-WRONGPASS");
}

CAF_TEST(failed logins with the users file are logged and limited) {
  host.set_policy({});
  host.set_file_users({"app", "other"});
  session = connect();
  for (auto i = 0; i < 20; ++i)
    CAF_CHECK_EQUAL(code("AUTH app old"), "-WRONGPASS");
  CAF_CHECK_EQUAL(code("AUTH app secret"), "+OK");
  for (auto i = 0; i < 9; ++i)
    CAF_CHECK_EQUAL(code("AUTH app guess" + std::to_string(i)), "-WRONGPASS");
  CAF_CHECK(shows("AUTH app secret", "-ERR too many failed logins"));
  CAF_CHECK_EQUAL(host.failed_logins, 30U);
  CAF_CHECK_EQUAL(host.log.back().find("access: failed login of user app"), 0U);
  CAF_CHECK_EQUAL(code("AUTH other secret"), "+OK");
  host.clock_us += 5'000'000;
  CAF_CHECK_EQUAL(code("AUTH app secret"), "+OK");
}

CAF_TEST(the users file may come from any editor) {
  const std::string hash(64, 'a');
  core::users_file file;
  CAF_CHECK_EQUAL(file.parse("\xef\xbb\xbf"
                             "app "
                             + hash + "\r\n# note\rapp\xc2\xa0"
                             + std::string(64, 'B')),
                  "");
  CAF_CHECK(file.contains({"app", hash}));
  CAF_CHECK(file.contains({"app", std::string(64, 'b')}));
  CAF_CHECK_EQUAL(file.parse("\r\napp secret").substr(0, 7), "line 2:");
}

CAF_TEST(the users file accepts the whole output of sha256sum) {
  const std::string hash(64, 'a');
  core::users_file file;
  CAF_CHECK_EQUAL(file.parse("app " + hash + "  -\nops " + hash + " *-\n"), "");
  CAF_CHECK(file.contains({"app", hash}) && file.contains({"ops", hash}));
  for (const auto* rest : {" - admin", " admin"})
    CAF_CHECK_EQUAL(file.parse("app " + hash + rest).substr(0, 7), "line 1:");
}

CAF_TEST(subscribers see only the keyspaces that they may read) {
  auto guest = log_in("guest");
  run("SELECT 1", "SUBSCRIBE a private");
  auto reader = log_in("reader");
  run("SUBSCRIBE a");
  auto dba = log_in("dba");
  run("PSUBSCRIBE a*");
  log_in("writer");
  CAF_CHECK_EQUAL(run("PUBLISH a x", "PUBLISH private x"), ":2 :0");
  CAF_CHECK_EQUAL(guest->unsent().size(), 0U);
  CAF_CHECK_EQUAL(run("PUBSUB CHANNELS", "PUBSUB NUMSUB a private"),
                  "*1 $1 a *4 $1 a :1 $7 private :0");
  // An older node does not send the keyspace.
  CAF_CHECK_EQUAL(host.publish("a", "x"), 1);
  log_in("admin");
  CAF_CHECK(shows("PUBSUB CHANNELS", "private"));
}

CAF_TEST(SLOWLOG and INFO hide the data of other keyspaces) {
  policy.users.back().role = core::cluster_role::monitor;
  host.set_policy(policy);
  host.port->monitor.slow_commands.threshold_us = 0;
  log_in("dba");
  run("SET visible 1", "MULTI", "SELECT 1", "SET hidden 1", "EXEC",
      "GET hidden");
  log_in("writer");
  CAF_CHECK(shows("SLOWLOG GET -1", "visible"));
  CAF_CHECK(!shows("SLOWLOG GET -1", "hidden"));
  CAF_CHECK(shows("INFO keyspace", "db1:"));
  log_in("reader");
  CAF_CHECK(shows("INFO keyspace", "db0:"));
  CAF_CHECK(!shows("INFO keyspace", "db1:"));
}

CAF_TEST(administrative commands are logged with their user) {
  log_in("dba");
  host.log.clear();
  run("SCRIPT FLUSH", "MULTI", "SELECT 1", "FLUSHDB");
  CAF_CHECK(host.log.empty());
  run("EXEC");
  CAF_CHECK_EQUAL(
    host.log,
    std::vector<std::string>{
      "admin: Redis command flushdb on keyspace users by user dba at "});
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace access_test
