// Updates of one key through homes that do not all hear each other.

#define CAF_SUITE simulation.updates

#include "covey/core/values/reply.hpp"
#include "covey/messages/registration.hpp"
#include "covey/tests/simulation/world/sim_client.hpp"
#include "covey/tests/simulation/world/sim_cluster.hpp"

#include <caf/all.hpp>
#include <caf/test/unit_test.hpp>

namespace updates_test {

using namespace covey;
using namespace covey::simulation;
using std::chrono::milliseconds;

namespace {

constexpr const char* counter = "counter";

struct test_config : system_config {
  test_config() {
    set("scheduler.policy", caf::atom("testing"));
  }
};

cluster_options options_for(uint32_t nodes) {
  cluster_options result;
  result.shape = make_layout(nodes, false, false);
  result.skew_us = 0;
  return result;
}

struct fixture {
  /// What came back; no code is a success.
  struct answer {
    errc code = errc::none;
    core::reply says;
  };

  void start(uint32_t nodes) {
    cluster.emplace(sys, net, options_for(nodes), guard);
    CAF_REQUIRE(net.run_until(
      [this] {
        return cluster->connected();
      },
      milliseconds{20'000}));
    net.set_weather({0, 0, 0, milliseconds{1}});
    net.run_for(milliseconds{4'000});
    auto view = cluster->view_of(0);
    const auto* ks = view->find_keyspace(core::keyspace_id("last"));
    auto list = ks->at(core::slot_of(counter, ks->hash_tags));
    first = list[0];
    second = list[1];
    third = list[2];
  }

  /// `asked_us`: when it was asked for first, if that was not now.
  void update(host via, uint64_t id, std::vector<std::string> command,
              bool repeated = false, uint64_t asked_us = 0) {
    constexpr milliseconds patience{5'000};
    answers.erase(id);
    wire::PutRequest r;
    r.set_updated_keyspace("last");
    r.set_key(counter);
    r.set_value(core::encode(command));
    r.set_request_high(77);
    r.set_request_low(id);
    r.set_deadline_us(cluster->date_us(via)
                      + static_cast<uint64_t>(patience.count()) * 1'000);
    r.set_repeated(repeated);
    r.set_asked_us(asked_us);
    auto node = cluster->gateway(first_client + 5, via);
    sys.spawn([=](caf::event_based_actor* self) {
      self->request(node, patience * 2, r)
        .then(
          [=](const wire::PutReply& x) {
            answer a;
            a.code = static_cast<errc>(x.code());
            if (auto says = core::decode_reply(x.reply()))
              a.says = *says;
            answers[id] = a;
          },
          [=](const caf::error&) {
            answers[id].code = errc::connection_lost;
          });
    });
  }

  const answer& await(uint64_t id) {
    CAF_REQUIRE(net.run_until(
      [&] {
        return answers.count(id) != 0;
      },
      milliseconds{30'000}));
    return answers[id];
  }

  std::string record_at(host n) {
    for (const auto& [key, value] : cluster->records(n))
      if (key.find(counter) != std::string::npos)
        return value;
    return {};
  }

  /// The first home has it on its disk, and then nobody can reach that home.
  void update_alone(uint64_t id, std::vector<std::string> command) {
    auto before = record_at(first);
    // The prepares get through, and the accepts do not.
    for (auto n : {second, third})
      net.slow_link(n, first, milliseconds{100});
    update(first, id, std::move(command));
    net.run_for(milliseconds{50});
    for (auto n : {second, third})
      net.cut(first, n);
    net.run_for(milliseconds{200});
    CAF_REQUIRE(record_at(first) != before);
    for (auto n : {second, third})
      net.cut(n, first);
    net.run_for(milliseconds{1'000});
  }

  test_config config;
  caf::actor_system sys{config};
  sim_net net{sys, 5};
  history log{history_rules{}};
  witness guard{log};
  std::optional<sim_cluster> cluster;
  host first = 0;
  host second = 0;
  host third = 0;
  std::map<uint64_t, answer> answers;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(updates_tests, fixture)

CAF_TEST(one of two gets a lock though the other is on a disk) {
  start(3);
  update_alone(1, {"set", counter, "one", "nx"});
  update(third, 2, {"set", counter, "two", "nx"});
  CAF_CHECK(await(2).code == errc::none);
  CAF_CHECK(answers[2].says.text == "OK");
  CAF_CHECK(await(1).code != errc::none);
  net.heal();
  net.run_for(milliseconds{5'000});
  update(second, 1, {"set", counter, "one", "nx"}, true);
  CAF_CHECK(await(1).code != errc::none);
}

CAF_TEST(a node that cannot reach the first home updates the key all the same) {
  start(5);
  host apart = 0;
  while (apart == first || apart == second || apart == third)
    ++apart;
  net.cut(apart, first);
  net.cut(first, apart);
  net.run_for(milliseconds{10'000});
  uint64_t id = 0;
  for (int i = 0; i < 50; ++i) {
    update(first, ++id, {"incr", counter});
    update(apart, ++id, {"incr", counter});
    net.run_for(milliseconds{200});
  }
  for (uint64_t i = 1; i <= id; ++i)
    CAF_CHECK(await(i).code == errc::none);
}

CAF_TEST(an increment that was lost is not called done after others) {
  start(3);
  auto asked_us = cluster->date_us(second);
  update_alone(1, {"incr", counter});
  int64_t made = 0;
  for (uint64_t id = 2; id < 5; ++id) {
    update(third, id, {"incr", counter});
    CAF_CHECK(await(id).code == errc::none);
    ++made;
  }
  CAF_CHECK(await(1).code != errc::none);
  net.heal();
  auto counts = false;
  for (uint64_t id = 5; id < 9; ++id) {
    // It may be made now, and then counts once.
    update(second, 1, {"incr", counter}, true, asked_us);
    if (await(1).code == errc::none && !std::exchange(counts, true))
      ++made;
    update(third, id, {"incr", counter});
    CAF_CHECK_EQUAL(await(id).says.number, ++made);
    net.run_for(milliseconds{1'000});
  }
}

CAF_TEST(a home that has missed increments does not make them again) {
  start(3);
  auto asked_us = cluster->date_us(first);
  for (auto n : {first, third}) {
    net.cut(second, n);
    net.cut(n, second);
  }
  net.run_for(milliseconds{1'000});
  for (uint64_t id = 1; id < 5; ++id) {
    update(first, id, {"incr", counter});
    CAF_CHECK(await(id).code == errc::none);
  }
  net.heal();
  net.run_for(milliseconds{5'000});
  cluster->crash(first);
  net.run_for(milliseconds{3'000});
  update(third, 1, {"incr", counter}, true, asked_us);
  CAF_CHECK_EQUAL(await(1).says.number, 1);
  update(third, 5, {"incr", counter});
  CAF_CHECK_EQUAL(await(5).says.number, 5);
}

CAF_TEST(an increment that comes late counts if it was not made before) {
  start(3);
  auto asked_us = cluster->date_us(second);
  for (uint64_t id = 1; id < 6; ++id) {
    update(first, id, {"incr", counter});
    CAF_CHECK(await(id).code == errc::none);
    net.run_for(milliseconds{1'000});
  }
  update(second, 6, {"incr", counter}, true, asked_us);
  auto late = await(6).code;
  update(first, 7, {"incr", counter});
  CAF_CHECK(await(7).code == errc::none);
  CAF_CHECK_EQUAL(answers[7].says.number, late == errc::none ? 7 : 6);
  // What was made counts once.
  update(second, 3, {"incr", counter}, true, asked_us);
  await(3);
  update(first, 8, {"incr", counter});
  CAF_CHECK_EQUAL(await(8).says.number, answers[7].says.number + 1);
}

CAF_TEST(
  a request id that is reused after many other updates does not run again) {
  start(3);
  for (uint64_t id = 1; id <= 40; ++id) {
    update(first, id, {"incr", counter});
    await(id);
  }
  update(second, 39, {"incr", counter});
  CAF_CHECK_EQUAL(await(39).says.number, 39);
  update(second, 1, {"incr", counter});
  CAF_CHECK(await(1).code == errc::timed_out);
  update(third, 41, {"incr", counter});
  CAF_CHECK_EQUAL(await(41).says.number, 41);
}

CAF_TEST(a command that may have killed its node does not run on the next) {
  start(3);
  update(first, 1, {"incr", counter});
  cluster->crash(first);
  await(1);
  update(second, 1, {"incr", counter}, true);
  CAF_CHECK(await(1).code != errc::none);
  update(third, 2, {"incr", counter});
  CAF_CHECK_EQUAL(await(2).says.number, 1);
}

CAF_TEST(a distant executor gets its turn on a busy key) {
  start(3);
  for (auto n : {first, second}) {
    net.set_distance(n, third, milliseconds{75});
    net.set_distance(third, n, milliseconds{75});
  }
  uint64_t id = 1;
  for (; id == 1 || answers.count(10) == 0; ++id) {
    update(id == 10      ? third
           : id % 2 == 0 ? first
                         : second,
           id, {"incr", counter});
    net.run_for(milliseconds{5});
  }
  while (--id > 0)
    CAF_CHECK(await(id).code == errc::none);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace updates_test
