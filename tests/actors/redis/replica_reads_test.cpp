#define CAF_SUITE redis.replica_reads

#include "covey/actors/redis/services/slot_map.hpp"
#include "covey/core/base/request_hold.hpp"
#include "covey/core/cluster/ring/stale_reads.hpp"
#include "covey/tests/actors/redis/fake_host.hpp"

#include <caf/test/unit_test.hpp>

namespace replica_reads_test {

using namespace covey;
using members = std::vector<core::member_index>;

/// Database 0 is linearizable, and its reads may be stale by 5 s.
struct fixture : test::session_fixture {
  fixture() {
    carts().policy = core::conflict_policy::linearizable;
    carts().instance = 1;
    carts().stale_reads_ms = 5000;
    host.set_epoch(epoch);
  }

  core::keyspace& carts() {
    return epoch.keyspaces[0];
  }
  /// Responds to the oldest request with one reply.
  void reply_with(const core::reply& x) {
    auto next = std::move(host.pending.at(0));
    host.pending.pop_front();
    client_answer response;
    response.reply = core::encode(core::reply::array({x}));
    next.done(response);
  }
  /// Of the only request that the lines cause.
  template <class... Lines>
  bool may_be_stale(const Lines&... lines) {
    session->feed(((std::string{lines} + "\r\n") + ...));
    CAF_REQUIRE_EQUAL(host.pending.size(), 1u);
    auto result = host.pending.front().op.may_be_stale;
    replies();
    return result;
  }
  std::vector<redis::slot_run> slot_map() {
    return redis::slot_map(host, session->client());
  }
  bool says(const char* line, const std::string& text) {
    return run(line).find(text) != std::string::npos;
  }
  void advance_ms(uint64_t ms) {
    host.clock_us += ms * 1000;
    host.port->failover.tick();
  }
  void stay_cut_off(uint64_t ms) {
    advance_ms(100);
    advance_ms(100);
    host.is_cut_off = true;
    for (uint64_t i = 0; i < ms / 100; ++i)
      advance_ms(100);
  }

  core::epoch epoch = core::test::make_epoch();
};

CAF_TEST_FIXTURE_SCOPE(tests, fixture)

CAF_TEST(reads may be stale from READONLY until READWRITE or RESET) {
  CAF_CHECK(!may_be_stale("GET a"));
  for (const auto* end : {"READWRITE", "RESET"}) {
    CAF_CHECK(may_be_stale("READONLY", "GET a", "LRANGE b 0 -1", "MGET a b"));
    CAF_CHECK(says("CLIENT INFO", "flags=r "));
    CAF_CHECK(!may_be_stale(end, "GET a"));
  }
}

CAF_TEST(reads stay strong unless the keyspace allows stale ones) {
  carts().stale_reads_ms = 0;
  host.set_epoch(epoch);
  CAF_CHECK(!may_be_stale("READONLY", "GET a"));
}

CAF_TEST(one command that needs the leader takes its batch there) {
  CAF_CHECK(!may_be_stale("READONLY", "GET a", "SET a 1", "GET a"));
  CAF_CHECK(!may_be_stale("GET a", "READWRITE", "GET a"));
}

CAF_TEST(scripts and transactions and scans go to the leader) {
  run("READONLY");
  for (const auto* line : {"EVAL_RO return 1 a", "XREAD STREAMS a 0", "SCAN 0",
                           "DBSIZE", "GETEX a", "WATCH a"})
    CAF_CHECK(!may_be_stale(line));
  CAF_CHECK(!may_be_stale("MULTI", "GET a", "EXEC"));
}

CAF_TEST(reads after WATCH and tracked reads go to the leader) {
  send("READONLY", "WATCH a");
  reply_with(core::reply::bulk("token"));
  CAF_CHECK(!may_be_stale("GET a"));
  CAF_CHECK(may_be_stale("UNWATCH", "GET a"));
  run("HELLO 3", "CLIENT TRACKING ON");
  CAF_CHECK(!may_be_stale("GET a"));
}

CAF_TEST(a consistency level does not make reads stale) {
  send("COVEY.CONSISTENCY ONE", "COVEY.GET a");
  CAF_CHECK(host.pending.at(0).op.level.level
            == core::consistency_level::keyspace_default);
  replies();
}

CAF_TEST(an MGET across partitions reads each key nearby) {
  carts().partitions = 2;
  carts().layout.has_transactions = true;
  host.set_epoch(epoch);
  auto read_both = [this] {
    send("READONLY", "MGET a b");
    CAF_REQUIRE_EQUAL(host.pending.size(), 2u);
    for (const auto* value : {"1", "2"}) {
      CAF_CHECK(host.pending.front().op.may_be_stale);
      reply_with(core::reply::array({core::reply::bulk(value)}));
    }
    return replies();
  };
  CAF_CHECK_EQUAL(read_both(), "+OK *2 $1 1 $1 2");
  host.reply_limit = 60;
  CAF_CHECK_EQUAL(read_both(),
                  "+OK -ERR the reply is too large: request fewer keys");
  CAF_CHECK(!may_be_stale("READWRITE", "MGET a b"));
}

CAF_TEST(a node in the minority keeps a stale reader until the limit) {
  auto writer = connect();
  run("READONLY");
  stay_cut_off(4000);
  CAF_CHECK(writer->ends());
  CAF_CHECK(may_be_stale("GET a"));
  CAF_CHECK(!session->ends());
  advance_ms(2000);
  CAF_CHECK(session->ends());
}

CAF_TEST(a stall closes only the connections that are at rest) {
  std::vector<std::shared_ptr<redis::redis_session>> busy;
  for (const auto* input :
       {"INCR a\r\n", "BLPOP a 0\r\n", "MULTI\r\n", "*2\r\n$3\r\nGET\r\n"})
    busy.emplace_back(connect())->feed(input);
  stay_cut_off(core::max_stall_ms);
  CAF_CHECK(session->ends());
  for (const auto& x : busy)
    CAF_CHECK(!x->state().closing);
  stay_cut_off(core::request_hold_ms - core::max_stall_ms + 1000);
  for (const auto& x : busy)
    CAF_CHECK(x->state().closing);
}

CAF_TEST(
  a client that connects during a stall is held unless it has other nodes) {
  stay_cut_off(2000);
  session = connect();
  CAF_CHECK(says("HELLO", "standalone"));
  stay_cut_off(5000);
  send("GET a");
  CAF_CHECK(host.pending.at(0).op.is_held);
  replies();
  CAF_CHECK(!session->state().closing);
  run("SENTINEL MASTERS");
  CAF_CHECK(session->ends());
  session = connect();
  session->client().is_on_cluster_port = true;
  send("GET a");
  CAF_CHECK(host.pending.empty() && session->ends());
}

CAF_TEST(a change of role closes a connection after its last command) {
  host.port->failover.has_one_master = true;
  host.known_roles[0] = {host.self(), {3, {0, 1, 3}}};
  auto idle = connect();
  advance_ms(100);
  run("MULTI");
  CAF_CHECK(!idle->ends());
  host.known_roles[0].leader = core::member_index{3};
  advance_ms(100);
  CAF_CHECK(idle->ends());
  CAF_CHECK_EQUAL(run("DISCARD"), "+OK");
  advance_ms(100);
  CAF_CHECK(session->ends());
}

CAF_TEST(by default only a client that reads from replicas is told of them) {
  carts().stale_reads_ms = core::automatic_stale_reads;
  host.set_epoch(epoch);
  host.known_roles[0] = {core::member_index{3}, {3, {0, 1, 3}}};
  auto runs = slot_map();
  CAF_REQUIRE_EQUAL(runs.size(), 4u);
  CAF_CHECK_EQUAL(runs[0].home, 3);
  CAF_CHECK(runs[0].replicas.empty());
  // Without cluster ports, each master would count all keys.
  CAF_CHECK(says("CLUSTER INFO", "cluster_known_nodes:4 cluster_size:1"));
  host.shared().advertises_cluster_ports = true;
  host.shared().cluster_port = 17379;
  for (auto& port : host.shared().cluster_ports)
    port = 17379;
  CAF_CHECK(!says("CLUSTER NODES", "slave"));
  run("READONLY");
  runs = slot_map();
  CAF_REQUIRE_EQUAL(runs.size(), 2u);
  std::sort(runs[0].replicas.begin(), runs[0].replicas.end());
  CAF_CHECK_EQUAL(runs[0].replicas, (members{0, 1}));
  CAF_CHECK_EQUAL(runs[1].home, 2);
  CAF_CHECK(says("CLUSTER NODES", "myself,slave " + redis::node_id(host, 3)));
  CAF_CHECK(says("CLUSTER SHARDS", "role $7 replica"));
  CAF_CHECK(says("CLUSTER INFO", "cluster_known_nodes:4 cluster_size:2"));
}

CAF_TEST(every client is told of replicas if the operator has set a limit) {
  host.known_roles[0] = {core::member_index{3}, {3, {0, 1, 3}}};
  CAF_CHECK_EQUAL(slot_map().at(0).replicas.size(), 2u);
}

CAF_TEST(the state of the cluster follows the real voters) {
  host.is_cut_off = true;
  CAF_CHECK(says("CLUSTER INFO", "cluster_state:fail"));
  host.known_roles[0] = {host.self(), {1, {host.self()}}};
  CAF_CHECK(says("CLUSTER INFO", "cluster_state:ok"));
}

CAF_TEST(the data centre is the availability zone) {
  CAF_CHECK(says("INFO server", "availability_zone:dc1 "));
  CAF_CHECK(says("HELLO", "availability_zone $3 dc1"));
  CAF_CHECK(says("CLUSTER SLOTS", "availability-zone $3 dc2"));
  CAF_CHECK(says("CLUSTER SHARDS", "availability-zone $3 dc2"));
  epoch.members.pop_back();
  epoch.keyspaces.pop_back();
  host.set_epoch(epoch);
  CAF_CHECK(!says("CLUSTER SHARDS", "availability-zone"));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace replica_reads_test
