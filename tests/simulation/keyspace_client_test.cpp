// A minimal protocol port on a simulated cluster, under each of the policies.

#define CAF_SUITE simulation.keyspace_client

#include "covey/actors/node/clients/request_accounts.hpp"
#include "covey/actors/ports/keyspace_client.hpp"
#include "covey/messages/registration.hpp"
#include "covey/runtime/procedures.hpp"
#include "covey/tests/core/random_cases.hpp"
#include "covey/tests/simulation/world/sim_cluster.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/test/unit_test.hpp>

#include <deque>
#include <map>
#include <set>

namespace keyspace_client_test {

using namespace covey;
using namespace covey::simulation;
using core::reply;
using policy = core::conflict_policy;
using std::chrono::milliseconds;

namespace {

constexpr std::array all_policies{policy::siblings, policy::lww,
                                  policy::mergeable, policy::linearizable};
constexpr auto keyspace_name = "scratch-port";
constexpr milliseconds time_limit{120'000};

struct test_config : system_config {
  test_config() {
    set("scheduler.policy", caf::atom("testing"));
  }
};

cluster_options options_for(policy x) {
  cluster_options result;
  result.shape = make_layout(3, false, false);
  result.skew_us = 0;
  result.max_workers = 2;
  auto epoch = std::make_shared<core::epoch>(*result.shape.epoch);
  auto ks = epoch->keyspaces.front();
  ks.name = keyspace_name;
  ks.policy = x;
  ks.partitions = ks.is_linearizable() ? 4 : 1;
  epoch->keyspaces.push_back(ks);
  result.shape.epoch = epoch;
  result.shape.view = std::make_shared<const core::cluster_view>(epoch);
  return result;
}

const core::procedure& procedure(const std::string& name) {
  return *runtime::node_procedures().find(name);
}

std::string text_of(const reply& x) {
  auto result = x.what == reply::kind::nil       ? "nil"
                : x.what == reply::kind::integer ? std::to_string(x.number)
                                                 : x.text;
  for (const auto& item : x.items)
    result += text_of(item) + ";";
  return result;
}

struct command {
  core::argument_list arguments;
  /// Empty: `read` for "get", and `write` for "set".
  std::optional<call_access> access;
};

/// One connection to node 0.
struct port : keyspace_host {
  port(policy x, uint64_t seed)
    : net(sys, seed), cluster(sys, net, options_for(x), guard) {
    await([this] {
      return cluster.connected() && cluster.serves(0);
    });
    net.run_for(milliseconds{5'000});
    newest = cluster.view_of(0);
    actor = sys.spawn([this]() -> caf::behavior {
      return {[this](client_answers& batch) {
        for (auto& a : batch.answers)
          pending.extract(a.id).mapped()(a);
      }};
    });
    client.select({core::keyspace_id(keyspace_name), {}});
  }
  ~port() override {
    net.kill({caf::actor_cast<caf::strong_actor_ptr>(actor)});
  }

  void ask(client_op&& op, answer_to done) override {
    op.id = ++requests;
    pending[op.id] = std::move(done);
    caf::anon_send(
      cluster.local_gateway(0),
      client_ops{caf::actor_cast<client_asker_actor>(actor), {std::move(op)}});
  }
  void count_shared_writes(size_t) override {}
  reply error_reply(const request_failure& x) const override {
    return reply::error(x.maybe_written ? "unknown" : "refused");
  }
  reply memory_error() const override {
    return reply::error("refused");
  }
  void deliver_events(uint32_t, core::operation_events,
                      std::function<void()> then) override {
    then();
  }
  const core::cluster_view& view() const override {
    return *newest;
  }
  core::member_index self() const override {
    return 0;
  }
  bool is_up(core::member_index m) const override {
    return cluster.is_up(m);
  }
  uint64_t date_ms() const override {
    return cluster.date_us(0) / 1000;
  }
  uint64_t random() override {
    return net.random()();
  }
  const core::client_memory& memory() const override {
    return budget;
  }
  core::time_slicer& slicer() override {
    CAF_FAIL("only reads on a view need the slicer");
  }
  request_meter& meter() override {
    return accounts.of_worker(0);
  }

  void await(const std::function<bool()>& condition) {
    CAF_REQUIRE(net.run_until(condition, time_limit));
  }
  /// Returns the replies since the last call.
  std::vector<std::string> finish() {
    await([this] {
      return pending.empty() && unstarted.empty();
    });
    return std::exchange(replies, {});
  }
  std::string last_reply() {
    return finish().back();
  }
  reply_to next_reply() {
    replies.emplace_back();
    return [this, i = replies.size() - 1](const reply& x) {
      replies[i] = text_of(x);
    };
  }
  key_group group(std::string_view key) const {
    auto result = client.group_keys();
    result.add(key);
    return result;
  }

  void start(command x, const reply_to& done) {
    auto key = x.arguments[1];
    if (x.access)
      client.call(
        {procedure(x.arguments[0]), x.arguments, *x.access, group(key)}, done);
    else if (x.arguments[0] == "set")
      client.write(key, x.arguments[2], 0, [=](const client_answer& a) {
        done(a.code == errc::none ? reply::ok() : error_reply(a.failure()));
      });
    else
      client.read(key, [=](const client_answer& a) {
        done(a.code != errc::none ? error_reply(a.failure())
             : a.values.empty()   ? reply{}
                                  : reply::bulk(a.values.front()));
      });
  }
  /// All the ordering that a port needs.
  void start_commands() {
    while (!unstarted.empty()) {
      auto x = unstarted.front();
      auto claim = client.claim(x.arguments[0] != "get", x.access);
      claim.add(x.arguments[1]);
      if (!client.order().may_start(claim))
        break;
      client.order().begin(claim);
      unstarted.pop_front();
      start(x, [this, claim, done = next_reply()](const reply& result) {
        done(result);
        client.order().end(claim);
        start_commands();
      });
    }
    client.flush();
  }
  std::string run(const command& x) {
    unstarted.push_back(x);
    start_commands();
    return last_reply();
  }

  test_config config;
  caf::actor_system sys{config};
  sim_net net;
  history log{history_rules{}};
  witness guard{log};
  sim_cluster cluster;
  view_ptr newest;
  caf::actor actor;
  request_accounts accounts{1};
  core::client_memory budget{std::make_shared<core::node_budget>(1 << 26, 1),
                             1 << 24};
  keyspace_client client = keyspace_client::for_connection(*this);
  std::map<uint64_t, answer_to> pending;
  uint64_t requests = 0;
  std::deque<command> unstarted;
  std::vector<std::string> replies;
};

command draw_command(std::mt19937_64& random) {
  auto key = "k" + std::to_string(random() % 4);
  auto value = std::to_string(random() % 1000);
  std::vector<command> all{
    {{"get", key}, call_access::gets},
    {{"get", key}, {}},
    {{"set", key, value}, call_access::sets},
    {{"set", key, value}, {}},
    {{"setex", key, "9000", value}, call_access::overwrites},
    {{"del", key}, call_access::updates},
    {{"incr", key}, call_access::updates},
    {{"incrby", key, value}, call_access::updates},
    {{"incr", key}, call_access::updates_alone}};
  return all[random() % all.size()];
}

} // namespace

CAF_TEST(pipelined commands reply as if they ran one after another) {
  for (auto x : all_policies) {
    port p{x, 1};
    p.net.set_weather({0, 0, 40, milliseconds{10}, true});
    std::map<std::string, core::value_state> model;
    std::vector<std::string> expected;
    for (int i = 0; i < 400; ++i) {
      const auto& call
        = p.unstarted.emplace_back(draw_command(p.net.random())).arguments;
      expected.push_back(text_of(
        procedure(call[0]).on_value({call, model[call[1]], {p.date_ms()}})));
    }
    p.start_commands();
    CAF_CHECK_EQUAL(p.finish(), expected);
  }
}

CAF_TEST(pipelined updates of one key share a request) {
  for (auto x : all_policies) {
    port p{x, 2};
    p.unstarted.assign(50, {{"incr", "n"}, call_access::updates});
    p.start_commands();
    CAF_CHECK_EQUAL(p.last_reply(), "50");
    CAF_CHECK_EQUAL(p.requests, x == policy::linearizable ? 1U : 2U);
  }
}

CAF_TEST(increments count once and in order while nodes fail) {
  for (uint64_t seed = 0; seed < covey::test::long_cases(12); ++seed) {
    CAF_MESSAGE("seed " << seed);
    port p{all_policies[seed % all_policies.size()], seed};
    auto send_for = [&p](uint64_t steps) {
      for (; steps > 0; --steps) {
        p.unstarted.push_back({{"incr", "n"}, call_access::updates});
        p.start_commands();
        p.net.run_for(milliseconds(1 + p.random() % 80));
      }
    };
    for (int fault = 0; fault < 4; ++fault) {
      send_for(30);
      auto victim = static_cast<host>(1 + p.random() % 2);
      p.cluster.crash(victim);
      if (fault % 2 == 1)
        p.net.cut(3 - victim, 0);
      send_for(p.random() % 150);
      p.net.heal();
      p.cluster.start(victim);
      p.await([&p] {
        return p.cluster.connected();
      });
    }
    p.net.run_for(milliseconds{10'000});
    send_for(1);
    auto replies = p.finish();
    int64_t last = 0;
    int64_t possible = 0;
    for (const auto& x : replies) {
      possible += x == "refused" ? 0 : 1;
      if (x == "refused" || x == "unknown")
        continue;
      CAF_REQUIRE_LESS(std::exchange(last, std::stoll(x)), std::stoll(x));
      CAF_REQUIRE_LESS_OR_EQUAL(last, possible);
    }
    CAF_CHECK_EQUAL(replies.back(), std::to_string(last));
  }
}

CAF_TEST(atomic calls run only while their watched key is unchanged) {
  for (auto x : all_policies) {
    port p{x, 3};
    atomic_calls twice{p.group("n"), {{"incr", "n"}, {"incr", "n"}}};
    auto run = [&] {
      p.client.call_atomically(twice, p.next_reply());
      return p.last_reply();
    };
    CAF_CHECK_EQUAL(run(), "1;2;");
    p.client.watch(
      {"n"},
      [&twice](const key_versions& seen) {
        twice.watched = seen;
      },
      p.next_reply());
    p.finish();
    CAF_CHECK_EQUAL(run(), x == policy::mergeable ? "refused" : "3;4;");
    CAF_CHECK_EQUAL(run(), x == policy::mergeable ? "refused" : "nil");
  }
}

CAF_TEST(atomic calls that reach a limit are undone together) {
  for (auto x : all_policies) {
    port p{x, 3};
    std::string large(1'100'000, 'x');
    atomic_calls too_large{
      p.group("h"), {{"hset", "h", "a", "1"}, {"hset", "h", "b", large}}};
    p.client.call_atomically(too_large, p.next_reply());
    CAF_CHECK_EQUAL(p.last_reply().find("1;"), std::string::npos);
    p.client.call_atomically({p.group("h"), {{"hlen", "h"}}}, p.next_reply());
    CAF_CHECK_EQUAL(p.last_reply(), "0;");
  }
}

CAF_TEST(conditional writes check the value or the version) {
  for (auto x : {policy::siblings, policy::lww, policy::linearizable}) {
    port p{x, 4};
    auto store = [&p](const char* value, const core::value_state& expected) {
      p.client.store("k", {value}, expected, p.next_reply());
      return p.last_reply();
    };
    client_answer seen;
    auto read = [&] {
      p.client.read("k", [&seen](client_answer& a) {
        seen = std::move(a);
      });
      p.finish();
    };
    auto remove = [&] {
      p.client.remove_unchanged("k", seen, p.next_reply());
      p.finish();
      return p.run({{"get", "k"}, {}});
    };
    CAF_CHECK_EQUAL(store("a", {}), "OK");
    CAF_CHECK_EQUAL(store("b", {}), "nil");
    CAF_CHECK_EQUAL(store("b", {"c"}), "nil");
    read();
    CAF_CHECK_EQUAL(store("b", {"a"}), "OK");
    CAF_CHECK_EQUAL(remove(), "b");
    read();
    CAF_CHECK_EQUAL(remove(), "nil");
  }
}

CAF_TEST(a scan finds the keys that batches have left) {
  for (auto x : all_policies) {
    port p{x, 5};
    auto apply = [&p](key_batch::action what, std::vector<std::string> keys) {
      key_batch batch;
      batch.what = what;
      batch.values = batch.keys = std::move(keys);
      batch.procedure = "del";
      batch.on_error = p.next_reply();
      batch.on_success = [done = batch.on_error] {
        done(reply::ok());
      };
      p.client.for_each_key(std::move(batch));
      CAF_CHECK_EQUAL(p.last_reply(), "OK");
    };
    apply(key_batch::action::write, {"a", "b", "c", "d", "e"});
    apply(key_batch::action::remove, {"a", "b"});
    apply(key_batch::action::call, {"c"});
    std::set<std::string> found;
    client_scan page;
    page.max_bytes = 1 << 16;
    while (page.slot < core::slot_count) {
      auto code = errc::none;
      p.client.scan({}, page, [&](const client_answer& a) {
        for (const auto& entry : a.entries)
          if (!entry.values.empty())
            found.insert(entry.key);
        page.slot = static_cast<uint16_t>(a.next_slot);
        code = a.code;
      });
      p.finish();
      CAF_REQUIRE(code == errc::none);
    }
    CAF_CHECK_EQUAL(found, (std::set<std::string>{"d", "e"}));
  }
}

} // namespace keyspace_client_test
