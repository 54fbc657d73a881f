// Pub/sub and monitoring on one node, with a clock that the test sets.

#define CAF_SUITE redis.pubsub

#include "covey/tests/actors/redis/fake_host.hpp"

#include <caf/test/unit_test.hpp>

namespace pubsub_test {

using namespace covey;

namespace {

struct fixture : test::session_fixture {
  std::shared_ptr<redis::redis_session> subscribe(const std::string& channel) {
    auto result = connect();
    result->feed("SUBSCRIBE " + channel + "\r\n");
    result->sent(result->output().size());
    return result;
  }
  void publish_mb(const std::string& channel, int count) {
    for (auto i = 0; i < count; ++i)
      host.publish(channel, std::string(1 << 20, 'x'));
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(tests, fixture)

CAF_TEST(replies stay behind the messages before them) {
  run("SUBSCRIBE a b");
  host.publish("a", "x");
  send("UNSUBSCRIBE");
  host.publish("a", "y");
  CAF_CHECK_EQUAL(replies(), "*3 $7 message $1 a $1 x *3 $11 unsubscribe $1 a "
                             ":1 *3 $11 unsubscribe $1 b :0");
  CAF_CHECK_EQUAL(host.port->clients.backlog.own(), 0U);
}

CAF_TEST(PUBLISH waits for the earlier commands of its connection) {
  auto subscriber = subscribe("a");
  send("SET k 1", "PUBLISH a x");
  CAF_CHECK_EQUAL(subscriber->unsent().size(), 0U);
  CAF_CHECK_EQUAL(replies(), "+OK :1");
  auto before = subscriber->unsent().size();
  send("MULTI", "SET k 2", "SET j 2", "PUBLISH a x", "EXEC");
  CAF_CHECK_EQUAL(subscriber->unsent().size(), before);
  replies();
  CAF_CHECK_EQUAL(subscriber->unsent().size(), 2 * before);
}

CAF_TEST(PUBLISH waits while the node is busy with earlier messages) {
  auto subscriber = subscribe("a");
  host.is_fan_out_busy = true;
  CAF_CHECK_EQUAL(run("PUBLISH a x"), "");
  CAF_CHECK(!host.port->resume());
  host.is_fan_out_busy = false;
  CAF_CHECK(host.port->resume());
  CAF_CHECK_EQUAL(replies(), ":1");
}

CAF_TEST(committed messages are published in time slices and in order) {
  run("SUBSCRIBE a");
  host.slicer_step_us = core::time_slicer::slice_us;
  std::string completed;
  auto dispatch = [&](char name, const std::string& payloads) {
    core::operation_events events;
    for (auto c : payloads)
      events.messages.push_back({"a", {c}});
    host.port->deliver_events(0, std::move(events), [&completed, name] {
      completed += name;
    });
  };
  dispatch('A', "xy");
  dispatch('B', "z");
  dispatch('C', "");
  for (auto [payload, expected] :
       {std::pair{"x", "C"}, {"y", "CA"}, {"z", "CAB"}}) {
    CAF_CHECK_EQUAL(replies(), std::string{"*3 $7 message $1 a $1 "} + payload);
    CAF_CHECK_EQUAL(completed, expected);
    CAF_CHECK_EQUAL(host.memory().held() > 0, completed.size() < 3);
    host.port->resume();
    host.slicer().next_slice();
  }
}

CAF_TEST(subscribers share one copy of a message) {
  std::vector<std::shared_ptr<redis::redis_session>> all(1'000);
  for (auto& x : all)
    x = subscribe("a");
  publish_mb("a", 8);
  CAF_CHECK_LESS(host.port->clients.backlog.own(), 9U << 20);
  CAF_CHECK_LESS(host.memory().held(), 1U << 20);
  CAF_CHECK(!all.back()->kill_reason());
}

CAF_TEST(the largest backlog goes when the node has no more room) {
  auto slowest = subscribe("a");
  auto slow = subscribe("b");
  publish_mb("a", 30);
  publish_mb("b", 20);
  CAF_CHECK(slowest->kill_reason());
  CAF_CHECK(!slow->kill_reason());
  publish_mb("b", 13);
  CAF_CHECK(slow->kill_reason());
  CAF_CHECK_EQUAL(host.port->clients.backlog.own(), 0U);
}

CAF_TEST(PUBSUB stops waiting for a silent peer) {
  auto subscriber = subscribe("a");
  host.port->bus.connect(1);
  CAF_CHECK_EQUAL(run("PUBSUB NUMSUB a"), "");
  host.clock_us += 1'000'000;
  host.port->surveys.tick();
  CAF_CHECK_EQUAL(replies(), "*2 $1 a :1");
}

CAF_TEST(INFO does not wait for a long scan and then gives it up) {
  send("INFO keyspace");
  host.clock_us += 100'000;
  host.port->counts.all.tick();
  CAF_CHECK(!session->output().empty());
  host.clock_us += 1'000'000;
  host.port->counts.all.tick();
  replies();
  send("INFO keyspace");
  CAF_CHECK(host.pending.empty() && !session->output().empty());
}

CAF_TEST(the slow log has the execution time without the waiting) {
  host.execution_ns = 20'000'000;
  send("INCR a");
  host.clock_us += 50'000;
  replies();
  host.execution_ns = 5'000;
  send("INCR b");
  host.clock_us += 50'000;
  replies();
  CAF_CHECK_EQUAL(run("GET c", "SLOWLOG GET"),
                  "$-1 *1 *6 :0 :5 :20000 *2 $4 INCR $1 a $0  $0 ");
}

CAF_TEST(internal commands are unknown to clients and scripts) {
  for (std::string line : {"object|encoding k", "replace|same k none 0 0 v"})
    CAF_CHECK_EQUAL(run(line).substr(0, 12), "-ERR unknown");
  CAF_CHECK_EQUAL(
    run(R"(EVAL "return redis.call('object|encoding', 'k') " 1 k)")
      .substr(0, 12),
    "-ERR Unknown");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace pubsub_test
