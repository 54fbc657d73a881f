// Several workers of one node, whose tasks the test delivers in a seeded order.

#define CAF_SUITE redis.workers

#include "covey/tests/actors/redis/fake_host.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace workers_test {

using namespace covey;

namespace {

using session_ptr = std::shared_ptr<redis::redis_session>;

constexpr uint32_t workers = 3;

struct fixture {
  fixture() {
    auto node = test::fake_host::make_node(workers);
    for (uint32_t i = 0; i < workers; ++i)
      hosts.emplace_back(node, i);
  }

  session_ptr connect(uint32_t worker) {
    redis::redis_client client;
    client.id = ++last_client;
    client.rights = hosts[worker].port->access.rights_of({});
    return hosts[worker].port->open_session(client, core::resp_parser::limits{},
                                            [] {});
  }
  /// Lets the workers run until none has anything left to do.
  void settle() {
    for (auto idle_turns = 0; idle_turns < 200; ++idle_turns) {
      auto& from = hosts[random() % workers];
      auto to = static_cast<uint32_t>(random() % workers);
      auto tasks = from.workers().take_tasks(to);
      for (const auto& task : tasks)
        task(hosts[to].workers());
      if (hosts[to].port->resume() || !tasks.empty())
        idle_turns = 0;
    }
  }
  static std::string read(const session_ptr& x) {
    x->unsent().prepare(SIZE_MAX);
    std::string result{x->output()};
    x->sent(result.size());
    return result;
  }
  std::string run(const session_ptr& x, const std::string& line) {
    x->feed(line + "\r\n");
    settle();
    return read(x);
  }
  session_ptr subscribe(uint32_t worker, const std::string& channel) {
    auto result = connect(worker);
    run(result, "SUBSCRIBE " + channel);
    return result;
  }
  void publish_mb(const std::string& channel, int count) {
    for (auto i = 0; i < count; ++i) {
      hosts[0].publish(channel, std::string(1 << 20, 'x'));
      settle();
    }
  }

  std::deque<test::fake_host> hosts;
  std::mt19937 random{1};
  uint64_t last_client = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(tests, fixture)

CAF_TEST(concurrent messages reach all workers in one order) {
  std::vector<session_ptr> subscribers;
  std::vector<session_ptr> publishers;
  for (uint32_t i = 0; i < workers; ++i) {
    subscribers.push_back(subscribe(i, "a"));
    publishers.push_back(connect(i));
  }
  for (auto round = 0; round < 50; ++round) {
    for (uint32_t i = 0; i < workers; ++i)
      publishers[i]->feed("PUBLISH a " + std::to_string(i) + "\r\n");
    settle();
    auto first = read(subscribers.front());
    for (uint32_t i = 1; i < workers; ++i)
      CAF_CHECK_EQUAL(read(subscribers[i]), first);
    for (const auto& x : publishers)
      CAF_CHECK_EQUAL(read(x), ":3\r\n");
  }
}

CAF_TEST(PUBLISH waits for a busy worker only if that has subscribers) {
  auto publisher = connect(1);
  hosts[2].is_fan_out_busy = true;
  CAF_CHECK_EQUAL(run(publisher, "PUBLISH a x"), ":0\r\n");
  auto subscriber = subscribe(2, "a");
  CAF_CHECK_EQUAL(run(publisher, "PUBLISH a x"), "");
  hosts[2].is_fan_out_busy = false;
  settle();
  CAF_CHECK_EQUAL(read(publisher), ":1\r\n");
}

CAF_TEST(a busy worker stops the reading of messages from other nodes) {
  auto subscriber = subscribe(1, "a");
  hosts[1].is_fan_out_busy = true;
  core::message_bus peer;
  peer.connect(0);
  auto& bus = hosts[0].port->bus;
  bus.connect(1);
  std::string payload(1 << 20, 'x');
  for (auto i = 0; i < 8; ++i)
    peer.send(0, {core::bus_kind::message, 0, "a", payload});
  auto exchange_frames = [&] {
    for (auto i = 0; i < 10; ++i) {
      for (auto& x : peer.take_frames(0))
        bus.receive(1, std::move(x.bytes));
      settle();
      for (auto& x : bus.take_frames(0))
        peer.receive(0, std::move(x.bytes));
    }
  };
  exchange_frames();
  CAF_CHECK(peer.is_congested());
  hosts[1].is_fan_out_busy = false;
  exchange_frames();
  CAF_CHECK_GREATER(subscriber->unsent().backlog(), 8U << 20);
}

CAF_TEST(unread messages of all workers share one limit) {
  auto slowest = subscribe(1, "a");
  auto slow = subscribe(2, "b");
  auto small = subscribe(0, "c");
  publish_mb("a", 30);
  publish_mb("b", 15);
  publish_mb("c", 5);
  // The worker with the largest backlog has had no message since.
  CAF_CHECK(slowest->kill_reason());
  CAF_CHECK(!slow->kill_reason());
  CAF_CHECK(!small->kill_reason());
}

CAF_TEST(client memory is limited for the node and released by its holder) {
  auto& node = hosts[0].shared().client_buffers;
  core::client_memory heavy{node, 16 << 20};
  core::client_memory light{node, 16 << 20};
  auto large = heavy.charge();
  large.resize(520 << 20);
  auto small = light.charge();
  small.resize(1 << 20);
  CAF_CHECK(!light.admits_transaction(small.bytes()));
  CAF_CHECK(heavy.must_release(large.bytes()));
  CAF_CHECK(!light.must_release(small.bytes()));
  large.resize(0);
  CAF_CHECK(light.admits_transaction(small.bytes()));
}

CAF_TEST(a script in use on one worker outlasts the new scripts of another) {
  hosts[1].port->scripts.remember("used", "return 1");
  std::string source(1 << 20, ' ');
  for (auto i = 0; i < 40; ++i) {
    hosts[2].port->scripts.remember(std::to_string(i), source);
    CAF_CHECK(hosts[1].port->scripts.find("used") != nullptr);
  }
  CAF_CHECK(hosts[0].port->scripts.find("used") != nullptr);
  CAF_CHECK(hosts[2].port->scripts.find("0") == nullptr);
}

CAF_TEST(the slow log counts the entries that workers have discarded) {
  auto admin = connect(1);
  run(admin, "CONFIG SET slowlog-max-len 2");
  run(admin, "CONFIG SET slowlog-log-slower-than 0");
  for (uint32_t i = 1; i <= 9; ++i) {
    hosts[i % workers].clock_us = i;
    run(connect(i % workers), "ECHO " + std::to_string(i));
  }
  auto log = run(admin, "SLOWLOG GET");
  CAF_CHECK_EQUAL(log.substr(0, 12), "*2\r\n*6\r\n:9\r\n");
  CAF_CHECK_LESS(log.find("$1\r\n9"), log.find("$1\r\n8"));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace workers_test
