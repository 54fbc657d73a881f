// Takes every error code through the Redis, Memcached and DynamoDB sessions.
// actors.gateway_latencies takes the same table through the native port.

#define CAF_SUITE runtime.port_failures

#include "covey/actors/dynamodb/dynamodb_session.hpp"
#include "covey/actors/dynamodb/keyspace_store.hpp"
#include "covey/actors/memcached/memcached_session.hpp"
#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/linearizable/failed_calls.hpp"
#include "covey/tests/actors/failure_table.hpp"
#include "covey/tests/actors/redis/fake_host.hpp"

#include <caf/test/unit_test.hpp>

namespace port_failures_test {

using namespace covey;

namespace {

std::shared_ptr<const core::epoch> epoch_with_ordered_keyspace() {
  core::epoch first;
  first.id = {1, 1};
  first.cluster = "test";
  first.members.push_back(core::test::make_member("n1"));
  auto& x = first.keyspaces.emplace_back();
  x.name = "default";
  x.replication.total = 1;
  x.policy = core::conflict_policy::linearizable;
  x.hash_tags = x.layout.may_split = x.layout.has_transactions = true;
  x.layout.is_ordered = true;
  return std::make_shared<core::epoch>(
    *core::make_next(first, core::found_keyspace{}).next);
}

/// Requests wait until the test responds to them.
struct basic_host : port_host {
  void ask(client_op&&, answer_to done) override {
    pending.push_back(std::move(done));
  }
  void end_request(uint32_t, uint64_t, ended_request x) override {
    if (x.verb)
      outcomes.push_back(outcome_of(x.code));
    if (x.audit != nullptr)
      actions.push_back(x.audit->text);
  }
  void count_shared_writes(size_t) override {}
  void deliver_events(uint32_t, core::operation_events,
                      std::function<void()> then) override {
    then();
  }
  const core::cluster_view& view() const override {
    return cluster;
  }
  core::member_index self() const override {
    return 0;
  }
  bool is_up(core::member_index) const override {
    return true;
  }
  uint64_t date_ms() const override {
    return 5'000;
  }
  uint64_t random() override {
    return 1;
  }
  const core::client_memory& memory() const override {
    return budget;
  }
  request_meter& meter() override {
    return accounts.of_worker(0);
  }
  uint64_t elapsed_us(uint64_t) const override {
    return 0;
  }
  core::time_slicer& slicer() override {
    return slices;
  }
  void refresh() override {}
  const std::shared_ptr<const core::access_policy>& users() const override {
    return policy;
  }
  void check_password(login_attempt, login_handler) override {}
  void audit(const audit_entry&) override {}
  uint64_t now_us() const override {
    return 0;
  }
  void after(uint64_t, std::function<void()>) override {}
  void empty_keyspace(const std::string&, reply_to) override {}

  session_start new_connection() {
    return {*this,
            "test",
            "192.0.2.1",
            {core::transport_identity::kind::plaintext, {}},
            [] {}};
  }
  void respond(const client_answer& x) {
    for (; !pending.empty(); pending.pop_front()) {
      auto copy = x;
      pending.front()(copy);
    }
  }
  /// Returns the reply to `input`, whose requests all get the response `x`.
  std::string run(port_session& session, const std::string& input,
                  const client_answer& x) {
    outcomes.clear();
    session.feed(input);
    respond(x);
    session.unsent().prepare(SIZE_MAX);
    std::string result{session.output()};
    session.sent(result.size());
    return result;
  }
  bool has_counted(request_outcome x) const {
    return outcomes == std::vector{x};
  }

  core::cluster_view cluster{epoch_with_ordered_keyspace()};
  request_accounts accounts{1};
  core::client_memory budget{std::make_shared<core::node_budget>(1 << 26, 1),
                             1 << 24};
  core::time_slicer slices{[] {
                             return uint64_t{0};
                           },
                           [] {}};
  std::shared_ptr<const core::access_policy> policy
    = std::make_shared<core::access_policy>();
  std::deque<answer_to> pending;
  std::vector<request_outcome> outcomes;
  std::vector<std::string> actions;
};

std::string dynamodb_request(const std::string& operation) {
  std::string body = R"({"TableName": "Orders"})";
  return "POST / HTTP/1.1\r\nX-Amz-Target: DynamoDB_20120810." + operation
         + "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n"
         + body;
}

/// What a leader responds to one pipelined call, given its encoded reply.
client_answer leader_response(const std::string& reply) {
  client_answer result;
  result.reply = core::encode_array(1, reply);
  return result;
}

struct fixture {
  test::session_fixture redis_port;
  basic_host host;
  covey::dynamodb::keyspace_store store{
    host, "default",
    [] {
      return uint64_t{0};
    },
    std::make_shared<covey::dynamodb::catalog_progress>()};
  core::dynamodb::service service{store};
  covey::dynamodb::session_context context{
    service, "default", true, covey::dynamodb::http_writer{1},
    [](std::string_view, std::string_view, uint64_t) {}};
  std::shared_ptr<port_session> dynamodb_port
    = std::make_shared<covey::dynamodb::dynamodb_session>(host.new_connection(),
                                                          context);
  core::memcached::port_counters counters;
  std::shared_ptr<port_session> memcached_port
    = std::make_shared<covey::memcached::memcached_session>(
      host.new_connection(),
      covey::memcached::session_config{"default", 1024, {}, &counters});
  const std::string set = "set k 0 0 1\r\nv\r\n";
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(port_failures_tests, fixture)

CAF_TEST(the table has every code) {
  auto rows = test::failure_table();
  size_t next = 0;
  for (int i = 1; i <= UINT8_MAX; ++i)
    if (auto code = static_cast<errc>(i);
        to_string(code).rfind("error_", 0) != 0)
      CAF_CHECK(rows.at(next++).code == code);
  CAF_CHECK_EQUAL(next, rows.size());
}

CAF_TEST(every port gives each code its reply and its outcome) {
  for (const auto& row : test::failure_table()) {
    CAF_MESSAGE(to_string(row.code));
    auto response = error_response(row.code, "why");

    redis_port.host.counted.clear();
    redis_port.send("SET k v");
    auto copy = response;
    std::exchange(redis_port.host.pending, {}).at(0).done(copy);
    CAF_CHECK_EQUAL(redis_port.replies(), "-" + row.redis);
    CAF_REQUIRE_EQUAL(redis_port.host.counted.size(), 1u);
    CAF_CHECK(outcome_of(redis_port.host.counted.begin()->first.second)
              == row.outcome);

    CAF_CHECK_EQUAL(host.run(*memcached_port, set, response),
                    row.memcached + "\r\n");
    CAF_CHECK(host.has_counted(row.outcome));

    // A leader reports the failure of one call of a pipeline in its reply.
    std::string call;
    core::append_failure(response.failure(), call);
    CAF_CHECK_EQUAL(host.run(*memcached_port, set, leader_response(call)),
                    row.memcached + "\r\n");
    CAF_CHECK(host.has_counted(row.outcome));

    auto http
      = host.run(*dynamodb_port, dynamodb_request("DeleteTable"), response);
    CAF_CHECK_NOT_EQUAL(http.find('#' + row.dynamodb + '"'), std::string::npos);
    CAF_CHECK(host.has_counted(row.outcome));
  }
}

CAF_TEST(the sentences of an older leader keep their meaning) {
  // As release 0.4.0 sends them.
  const std::pair<std::string, errc> sentences[] = {
    {"MISCONF the disk is full on too many of the partition's replicas; delete "
     "keys, free space or add a node",
     errc::disk_full},
    {"OOM command not allowed: the keyspace has reached its size quota; delete "
     "data, or ask an administrator to raise --max-mb",
     errc::over_quota},
    {"READONLY the keyspace is read-only", errc::read_only},
    {"ERR the partition's leader cannot read its data; check its log and disk",
     errc::storage_failed},
    {"ERR the key is too large: 2000 bytes, the limit is 1024",
     errc::key_too_large},
    {"UNKNOWN the operation was applied, but its reply was lost and too large "
     "to keep; read the keys",
     errc::timed_out}};
  for (const auto& [text, code] : sentences) {
    auto released = core::reply::error(text);
    auto failure = core::failure_of_call(released).value();
    CAF_CHECK(failure.code == code);
    CAF_CHECK_EQUAL(failure.maybe_written, code == errc::timed_out);
    CAF_CHECK_EQUAL(redis_port.host.translate_error(released).text, text);

    std::string with_code;
    core::append_failure(failure, with_code);
    CAF_CHECK_EQUAL(
      redis_port.host.translate_error(core::decode_reply(with_code).value())
        .text,
      text);

    auto reply
      = host.run(*memcached_port, set, leader_response(core::encode(released)));
    CAF_CHECK_EQUAL(reply.find(text), std::string::npos);
    CAF_CHECK(host.has_counted(outcome_of(code)));
  }
}

CAF_TEST(the error of a script is no failure of the database) {
  for (std::string word : {"UNKNOWN", "MISCONF", "OOM", "READONLY", "NOPERM"}) {
    CAF_CHECK(!core::failure_of_call(core::reply::error(word + " customer")));
    CAF_CHECK_EQUAL(
      redis_port.run("EVAL \"return {err='" + word + " customer'}\" 1 k"),
      "-" + word + " customer");
  }
  CAF_CHECK_EQUAL(
    (redis_port.host.counted[{client_verb::put, errc::bad_message}]), 5u);
}

CAF_TEST(a destructive request is logged even if its client has disconnected) {
  memcached_port->feed("flush_all\r\n");
  dynamodb_port->feed(dynamodb_request("DeleteTable"));
  dynamodb_port.reset();
  memcached_port.reset();
  host.respond(error_response(errc::timed_out, "why", true));
  CAF_CHECK_EQUAL(
    host.actions,
    (std::vector<std::string>{"Memcached command flush_all on keyspace "
                              "default by an anonymous client at 192.0.2.1",
                              "DynamoDB operation DeleteTable on table "
                              "Orders by an anonymous client at 192.0.2.1"}));
}

CAF_TEST(other requests are not logged) {
  auto response = error_response(errc::unavailable, "why");
  host.run(*memcached_port, set, response);
  host.run(*dynamodb_port, dynamodb_request("DescribeTable"), response);
  CAF_CHECK(host.actions.empty());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace port_failures_test
