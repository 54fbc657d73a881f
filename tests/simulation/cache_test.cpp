// A cache on a simulated cluster returns no replaced value, whatever happens to
// the owners of its slots.

#define CAF_SUITE simulation.cache

#include "covey/actors/node/keyspace_scope.hpp"
#include "covey/messages/registration.hpp"
#include "covey/tests/core/random_cases.hpp"
#include "covey/tests/simulation/world/sim_cluster.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/test/unit_test.hpp>

#include <map>

namespace cache_test {

using namespace covey;
using namespace covey::simulation;
using std::chrono::milliseconds;

namespace {

constexpr auto keyspace_name = "scratch-cache";
constexpr uint32_t nodes = 5;
constexpr uint64_t keys = 30;

struct test_config : system_config {
  test_config() {
    set("scheduler.policy", caf::atom("testing"));
  }
};

cluster_options cache_cluster() {
  cluster_options result;
  result.shape = make_layout(nodes, false, false);
  result.max_workers = 2;
  auto epoch = std::make_shared<core::epoch>(*result.shape.epoch);
  auto& ks = epoch->keyspaces.emplace_back();
  ks.name = keyspace_name;
  ks.policy = core::conflict_policy::cache;
  ks.replication.total = 1;
  ks.cache_mb = 1;
  result.shape.epoch = epoch;
  result.shape.view = std::make_shared<const core::cluster_view>(epoch);
  return result;
}

/// Every node has a client that no fault separates from it. The value of a put
/// is the ID of its request.
struct world {
  explicit world(uint64_t seed)
    : net(sys, seed), cluster(sys, net, cache_cluster(), guard) {
    client = sys.spawn([this]() -> caf::behavior {
      return {[this](const client_answers& batch) {
        for (const auto& a : batch.answers)
          check(a);
      }};
    });
    run(milliseconds{4'000});
  }
  ~world() {
    net.kill({caf::actor_cast<caf::strong_actor_ptr>(client)});
  }

  struct request {
    std::string key;
    /// Requests are numbered in the order of their start.
    uint64_t first_after_ack = UINT64_MAX;
    /// Of a get: the latest start of a write that was acknowledged before it.
    uint64_t must_follow = 0;
    host node = 0;
  };

  void check(const client_answer& a) {
    auto& x = requests.at(a.id);
    failures
      += a.code != errc::none && x.node != reader && a.id >= count_failures_from
           ? 1
           : 0;
    if (a.verb == client_verb::put && a.code == errc::none) {
      x.first_after_ack = requests.size();
      latest_write[x.key] = std::max(latest_write[x.key], a.id);
    }
    for (const auto& value : a.values) {
      ++hits;
      const auto& source = requests.at(std::stoull(value));
      stale_hits += source.first_after_ack <= x.must_follow ? 1 : 0;
    }
  }

  void send(host n) {
    auto key = "k" + std::to_string(net.random()() % keys);
    // A write through a former owner would hide the value that it still has.
    auto op = only_reads || n == reader || net.chance(80)
                ? scope.operation(key, client_get{})
              : net.chance(20)
                ? scope.put(key, std::nullopt)
                : scope.put(key, std::to_string(requests.size()));
    submit(n, std::move(op));
  }

  void submit(host n, client_op op) {
    auto key = op.key.str();
    op.id = requests.size();
    requests.push_back({key, UINT64_MAX, latest_write[key], n});
    caf::anon_send(
      cluster.local_gateway(n),
      client_ops{caf::actor_cast<client_asker_actor>(client), {std::move(op)}});
  }

  void run(milliseconds duration) {
    constexpr milliseconds step{20};
    for (; duration.count() > 0; duration -= step) {
      cluster.bury();
      for (host n = 0; n < nodes; ++n)
        if (cluster.is_up(n) && cluster.serves(n))
          send(n);
      net.run_for(step);
    }
  }

  void isolate(host n) {
    for (host other = 0; other < nodes; ++other)
      if (other != n) {
        net.cut(n, other);
        net.cut(other, n);
      }
  }

  bool is_suspended(host n) const {
    return cluster.view_of(0)
      ->at(static_cast<core::member_index>(n))
      .is_cache_suspended;
  }

  milliseconds up_to(uint64_t ms) {
    return milliseconds(net.random()() % ms);
  }

  /// Fails unless there was no stale hit, and the cache works now.
  void verify() {
    net.heal();
    run(milliseconds{6'000});
    auto before = hits;
    run(milliseconds{1'000});
    CAF_CHECK_GREATER(hits, before + 50);
    CAF_CHECK_EQUAL(stale_hits, 0U);
  }

  test_config config;
  caf::actor_system sys{config};
  sim_net net;
  history log{history_rules{}};
  witness guard{log};
  sim_cluster cluster;
  caf::actor client;
  keyspace_scope scope{core::keyspace_id(keyspace_name), {}};
  bool only_reads = false;
  /// This node's client makes no writes.
  host reader = nodes - 1;
  std::vector<request> requests;
  std::map<std::string, uint64_t> latest_write;
  uint64_t hits = 0;
  uint64_t stale_hits = 0;
  /// Of the requests through other nodes than `reader`.
  uint64_t failures = 0;
  uint64_t count_failures_from = UINT64_MAX;
};

} // namespace

CAF_TEST(a node that is removed while it is cut off serves no replaced value) {
  for (uint64_t seed = 0; seed < covey::test::long_cases(3); ++seed) {
    CAF_MESSAGE("seed " << seed);
    world x{seed};
    x.isolate(x.reader);
    x.run(x.up_to(300));
    x.cluster.propose(0, core::remove_member{x.cluster.member(x.reader).id});
    x.run(milliseconds{5'000});
    CAF_CHECK_EQUAL(x.cluster.view_of(0)->caches().front().placements, 1U);
    x.verify();
  }
}

CAF_TEST(the slots of a failed node are writable within 5 s and return to it) {
  for (uint64_t seed = 0; seed < 3; ++seed) {
    CAF_MESSAGE("seed " << seed);
    world x{seed};
    if (seed % 3 == 0)
      x.isolate(x.reader);
    else if (seed % 3 == 1)
      x.net.freeze(x.reader, milliseconds{7'000});
    else
      x.cluster.crash(x.reader);
    x.run(milliseconds{4'900});
    CAF_CHECK(x.is_suspended(x.reader));
    x.count_failures_from = x.requests.size();
    x.run(milliseconds{1'500});
    CAF_CHECK_EQUAL(x.failures, 0U);
    if (seed % 3 == 2)
      x.cluster.start(x.reader);
    x.verify();
    CAF_CHECK(!x.is_suspended(x.reader));
  }
}

CAF_TEST(deletes that fail in a minority take effect when it reconnects) {
  world x{1};
  x.isolate(x.reader);
  x.run(milliseconds{7'000});
  x.only_reads = true;
  x.run(milliseconds{1'000});
  for (uint64_t i = 0; i < keys; ++i) {
    x.submit(x.reader, x.scope.put("k" + std::to_string(i), std::nullopt));
    x.run(milliseconds{20});
  }
  x.run(milliseconds{3'000});
  x.net.heal();
  for (int i = 0; i < 100 && !x.cluster.connected(); ++i)
    x.run(milliseconds{100});
  // The first attempt may be lost.
  x.run(milliseconds{1'200});
  auto before = x.hits;
  x.run(milliseconds{3'000});
  CAF_CHECK_EQUAL(x.hits, before);
}

CAF_TEST(one broken link suspends one of its ends once) {
  world x{1};
  x.net.cut(1, x.reader);
  x.net.cut(x.reader, 1);
  x.run(milliseconds{10'000});
  CAF_CHECK_EQUAL(x.cluster.view_of(0)->caches().front().placements, 1U);
  x.verify();
  CAF_CHECK(!x.is_suspended(1) && !x.is_suspended(x.reader));
}

CAF_TEST(a slot that leaves and returns during a fault starts empty) {
  for (uint64_t seed = 0; seed < covey::test::long_cases(4); ++seed) {
    CAF_MESSAGE("seed " << seed);
    world x{seed};
    if (seed % 2 == 0)
      x.isolate(x.reader);
    else
      x.net.freeze(x.reader, milliseconds{6'000});
    auto heavy = x.cluster.member(1).id;
    x.cluster.propose(0, core::set_weight{heavy, 16});
    x.run(milliseconds{4'000} + x.up_to(1'000));
    x.cluster.propose(0, core::cancel_change{heavy});
    x.run(x.up_to(1'000));
    x.verify();
    CAF_CHECK_GREATER(x.cluster.view_of(0)->caches().front().placements, 0U);
  }
}

CAF_TEST(crashes and changes of weights at random times lose only hits) {
  for (uint64_t seed = 0; seed < covey::test::long_cases(2); ++seed) {
    CAF_MESSAGE("seed " << seed);
    world x{seed};
    for (uint32_t round = 0; round < (covey::test::samples_cases ? 1 : 4);
         ++round) {
      auto victim = static_cast<host>(1 + x.net.random()() % (nodes - 1));
      auto crashes = x.net.chance(40);
      x.cluster.propose(
        0, core::set_weight{x.cluster.member(round).id, 2 + round});
      x.run(x.up_to(60));
      if (crashes)
        x.cluster.crash(victim);
      else
        x.isolate(victim);
      x.run(x.up_to(4'000));
      x.net.heal();
      if (crashes)
        x.cluster.start(victim);
      x.run(x.up_to(3'000));
    }
    x.run(milliseconds{8'000});
    x.verify();
  }
}

} // namespace cache_test
