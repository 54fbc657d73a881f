// The planner and the autoscaler's advice, over rounds with noisy costs.

#define CAF_SUITE core.balance_seeds

#include "covey/core/cluster/scaling/cost_history.hpp"
#include "covey/core/cluster/scaling/leader_load.hpp"
#include "covey/core/linearizable/host_share.hpp"
#include "covey/tests/core/cluster/changes/placed_cluster.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <random>
#include <set>

namespace balance_seeds_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

constexpr uint64_t round_ms = 10'000;
constexpr int rounds_per_minute = 6;

std::vector<std::string> one_site(size_t members) {
  return std::vector<std::string>(members, "a");
}

/// Raft follows an epoch within one round, unless the test stalls it.
struct balanced_cluster : placed_cluster {
  using placed_cluster::placed_cluster;

  void join(size_t count, const std::string& data_centre = "a") {
    for (size_t i = 0; i < count; ++i) {
      begin_join(data_centre);
      finish_join();
    }
  }
  void follow_epoch() {
    for (const auto& x : partition_ranges(ks())) {
      auto& load = in.partitions[{ks().instance, x.id}];
      auto voters = members(x.id).voters;
      auto successor = successors.find(voters.front());
      auto leader
        = successor != successors.end() ? successor->second : voters.front();
      load.term += load.term == 0 || load.leader != leader ? 1 : 0;
      load.leader = leader;
      load.voters = voters;
    }
  }
  /// Returns the number of moves that have begun.
  size_t run(int rounds) {
    size_t result = 0;
    std::uniform_real_distribution<double> factor{1 - noise, 1 + noise};
    for (int i = 0; i < rounds; ++i) {
      in.members.resize(view().members(), {true, false, false, workers});
      if (!is_stalled)
        follow_epoch();
      seen = in;
      for (auto& [ref, load] : seen.partitions)
        load.cost_us = static_cast<uint64_t>(costs[ref.second] * factor(random)
                                             * worker_capacity_us);
      now_ms += round_ms;
      history.update(view(), seen, now_ms);
      plan = plan_balance(view(), seen);
      if (!plan.change)
        continue;
      check_copies();
      result += plan.change->moves.size();
      history.note_moves(view(), plan, now_ms);
      decide(*plan.change);
    }
    return result;
  }
  void check_copies() const {
    std::set<member_index> copying;
    for (const auto& x : plan.moves) {
      if (!x.change.slot || x.reason == move_reason::cancel)
        continue;
      CAF_REQUIRE(copying.insert(x.from).second);
      CAF_REQUIRE(copying.insert(x.added.value()).second);
      CAF_REQUIRE_EQUAL(view().at(x.added.value()).data_centre,
                        view().at(x.dropped.value()).data_centre);
    }
  }
  using worker_id = std::pair<member_index, uint32_t>;
  worker_id worker_at(member_index m, uint32_t id) const {
    return {m, worker_of({ks().instance, id}, workers)};
  }
  std::map<worker_id, double> loads() const {
    std::map<worker_id, double> result;
    for (auto [id, cost] : costs)
      result[worker_at(members(id).voters.front(), id)] += cost;
    return result;
  }
  double peak() const {
    double result = 0;
    for (const auto& [worker, load] : loads())
      result = std::max(result, load);
    return result;
  }
  /// The lowest load to which a leader's move could bring the busiest worker.
  double peak_after_best_move() const {
    auto load = loads();
    auto highest = peak();
    auto result = highest;
    for (auto [id, cost] : costs) {
      auto x = members(id);
      for (size_t i = 1; load[worker_at(x.voters[0], id)] == highest
                         && i < x.count_preferred();
           ++i)
        result
          = std::min(result, std::max(highest - cost,
                                      load[worker_at(x.voters[i], id)] + cost));
    }
    return result;
  }
  /// Each node is as busy as its leaders make it, and at least `floor`.
  scaling_advice advice(double floor) const {
    std::vector<node_load> nodes(view().members());
    for (member_index m = 0; m < view().members(); ++m) {
      const auto& worker = plan.outlook.at(m);
      nodes[m].who = m;
      nodes[m].busy = std::max(floor, static_cast<double>(worker.cost_us)
                                        / worker_capacity_us);
      nodes[m].leaders = judge_leaders(view(), seen, worker);
    }
    return advise(now(), nodes, {});
  }
  /// Gives each partition that `m` should lead this cost.
  void load_leader(member_index m, double cost) {
    for (const auto& x : partition_ranges(ks()))
      if (members(x.id).voters.front() == m)
        costs[x.id] = cost;
  }

  /// By partition, in workers.
  std::map<uint32_t, double> costs;
  /// By absent member: the member that leads its partitions instead.
  std::map<member_index, member_index> successors;
  uint32_t workers = 1;
  double noise = 0.1;
  bool is_stalled = false;
  std::mt19937_64 random{1};
  uint64_t now_ms = 0;
  balance_input in;
  balance_input seen;
  cost_history history;
  balance_plan plan;
};

balanced_cluster three_nodes(uint32_t partitions, bool splits = false) {
  auto ks = make_linearizable("default", partitions);
  ks.layout.limits.is_automatic = splits;
  return {one_site(3), ks};
}

uint32_t spread_of(const std::vector<uint32_t>& xs) {
  auto [least, most] = std::minmax_element(xs.begin(), xs.end());
  return *most - *least;
}

bool mentions(const std::string& text, const char* part) {
  return text.find(part) != std::string::npos;
}

/// One member leads two busy partitions. The
/// other voters are too busy to take one, so a replica must move.
balanced_cluster cluster_with_a_copy() {
  auto x = three_nodes(4);
  x.join(1);
  uint16_t slot = 0;
  while (x.ks().at(slot).is_home(3))
    ++slot;
  move_partitions gather{x.now().id, {}};
  for (member_index id = 0; id < 4; ++id) {
    gather.moves.push_back({"default", id, id % 3, slot});
    x.costs[id] = 0.4;
  }
  x.decide(gather);
  return x;
}

} // namespace

CAF_TEST(idle leaders become even after joins and then stay) {
  for (uint64_t seed = 0; seed < covey::test::random_cases(10); ++seed) {
    CAF_MESSAGE("seed " << seed);
    auto x = three_nodes(1U << seed % 6);
    for (uint64_t i = 0; i < seed % 4; ++i)
      x.split();
    CAF_REQUIRE_EQUAL(x.run(3), 0U);
    x.join(1 + seed % 5);
    x.run(rounds_per_minute);
    CAF_REQUIRE_LESS_OR_EQUAL(spread_of(x.leaders()), 1U);
    CAF_REQUIRE_EQUAL(x.run(3), 0U);
  }
}

CAF_TEST(random loads converge and noise moves almost nothing) {
  size_t late_moves = 0;
  auto seeds = covey::test::random_cases(30);
  for (uint64_t seed = 0; seed < seeds; ++seed) {
    CAF_MESSAGE("seed " << seed);
    auto partitions = 4U << seed % 4;
    auto sites = one_site(3 + seed % 5);
    auto spans_sites = seed % 3 == 0;
    if (spans_sites)
      sites.insert(sites.end(), 2, "b");
    balanced_cluster x{sites, make_linearizable("default", partitions,
                                                spans_sites ? "a:2,b:1" : "3")};
    x.random.seed(seed);
    x.workers = 1 + static_cast<uint32_t>(x.random() % 3);
    std::exponential_distribution<double> cost{partitions / 3.0};
    for (uint32_t id = 0; id < partitions; ++id)
      x.costs[id] = std::min(1.0, cost(x.random));
    auto first_peak = x.peak();
    x.run(2 * rounds_per_minute);
    CAF_REQUIRE_LESS_OR_EQUAL(x.peak(), first_peak * 1.02);
    CAF_REQUIRE_GREATER(x.peak_after_best_move(), 0.75 * x.peak());
    CAF_REQUIRE(!spans_sites || x.leaders().back() == 0);
    // A load at the threshold reaches it by chance, but only once.
    auto settled_peak = x.peak();
    x.run(30 * rounds_per_minute);
    CAF_REQUIRE_LESS_OR_EQUAL(x.peak(), settled_peak * 1.02);
    late_moves += x.run(15 * rounds_per_minute);
  }
  CAF_MESSAGE(late_moves << " moves after half an hour");
  CAF_CHECK_LESS_OR_EQUAL(late_moves, seeds / 10);
}

CAF_TEST(a saturated table halves its peak on twice the nodes and rests) {
  for (uint32_t seed = 0; seed < covey::test::random_cases(5); ++seed) {
    CAF_MESSAGE("seed " << seed);
    auto x = three_nodes(1);
    x.random.seed(seed);
    // The number of the epoch chooses the slots of the targets.
    for (uint32_t i = 0; i < seed; ++i)
      x.decide(begin_votes_anew{});
    for (uint32_t id = 0; id < 6; ++id)
      x.costs[id] = 0.45;
    for (int i = 0; i < 5; ++i)
      x.split();
    x.run(rounds_per_minute);
    x.join(3);
    x.run(rounds_per_minute);
    CAF_REQUIRE_EQUAL(x.peak(), 0.45);
    CAF_REQUIRE_EQUAL(x.run(15 * rounds_per_minute), 0U);
  }
}

CAF_TEST(a hot key causes at most one move and no new node) {
  for (auto others : {0.0, 0.002, 0.2}) {
    auto x = three_nodes(4, true);
    for (uint32_t id = 0; id < 4; ++id)
      x.costs[id] = others;
    uint32_t hot = 0;
    while (x.leaders()[x.members(hot).voters.front()] < 2)
      ++hot;
    x.costs[hot] = 0.8;
    auto& load = x.in.partitions[{x.ks().instance, hot}];
    load.is_indivisible = true;
    load.split_obstacle = "key k";
    CAF_CHECK_LESS_OR_EQUAL(x.run(15 * rounds_per_minute), 1U);
    // The followers of a hot key can be above the target, too.
    auto advice = x.advice(others < 0.1 ? 0.7 : 0.5);
    CAF_CHECK(advice.what == scaling::stay);
    CAF_CHECK(mentions(advice.why, "has a hot key (key k)"));
  }
}

CAF_TEST(a node is added only if moves or splits can use it) {
  auto advice_for = [](uint32_t partitions, bool splits, double cost) {
    auto x = three_nodes(partitions, splits);
    for (uint32_t id = 0; id < partitions; ++id)
      x.costs[id] = cost;
    x.run(3);
    return x.advice(0.1);
  };
  CAF_CHECK(mentions(advice_for(1, false, 0.9).why,
                     "run 'covey keyspace alter default --splits auto'"));
  CAF_CHECK(mentions(advice_for(1, true, 0.9).why, "has yet to split"));
  // All nodes are above the target without that leader.
  auto loaded = three_nodes(1, false);
  loaded.costs[0] = 0.4;
  loaded.run(3);
  CAF_CHECK(loaded.advice(0.95).what == scaling::add);
  // The median node is below the target.
  CAF_CHECK(advice_for(4, false, 0.4).what == scaling::add);
  auto x = three_nodes(8);
  x.load_leader(0, 0.35);
  CAF_CHECK_GREATER(x.run(2), 0U);
  CAF_CHECK(mentions(x.advice(0.1).why, "are being moved"));
}

CAF_TEST(an absent member gets no leader and the others share its load) {
  for (auto is_dead : {true, false}) {
    auto x = three_nodes(8);
    x.load_leader(1, 0.2);
    x.in.members.resize(3);
    x.in.members[1].is_up = !is_dead;
    x.in.members[1].is_fit = is_dead;
    // Member 0 wins all elections for the partitions of member 1.
    x.successors[1] = 0;
    CAF_CHECK_EQUAL(x.run(6), 1U);
    std::map<member_index, int> busy;
    for (const auto& [ref, load] : x.seen.partitions)
      busy[load.leader] += load.cost_us != 0 ? 1 : 0;
    CAF_CHECK((busy == std::map<member_index, int>{{0, 1}, {2, 1}}));
    CAF_CHECK(mentions(x.plan.waiting, "n101 is not up"));
    CAF_CHECK(x.plan.outlook.empty());
  }
}

CAF_TEST(nothing moves while members change or when paused) {
  auto x = three_nodes(8);
  x.load_leader(0, 0.3);
  x.decide(set_balancing{true});
  CAF_CHECK_EQUAL(x.run(3), 0U);
  CAF_CHECK(!x.plan.moves.empty());
  x.decide(set_balancing{false});
  x.begin_join("a");
  CAF_CHECK_EQUAL(x.run(3), 0U);
  x.decide(cancel_change{x.view().change()->member});
  CAF_CHECK_GREATER(x.run(1), 0U);
}

CAF_TEST(no epoch ends the consent to a recovery that is in progress) {
  auto x = three_nodes(8);
  x.load_leader(0, 0.3);
  x.follow_epoch();
  x.is_stalled = true;
  x.in.partitions.erase({x.ks().instance, 7});
  x.decide(accept_loss{});
  CAF_CHECK_EQUAL(x.run(3), 0U);
  x.is_stalled = false;
  CAF_CHECK_GREATER(x.run(3), 0U);
}

CAF_TEST(the source of a split keeps its leader) {
  auto x = three_nodes(2);
  x.decide(move_partitions{x.now().id, {{"default", 0, 0}, {"default", 1, 0}}});
  x.costs = {{0, 0.5}, {1, 0.5}};
  x.decide(begin_split{"default", 0});
  CAF_CHECK_EQUAL(x.run(3), 1U);
  CAF_CHECK(x.members(0).voters.front() == 0);
}

CAF_TEST(a copy is cancelled if its new replica is down or full) {
  for (auto is_down : {true, false}) {
    auto x = cluster_with_a_copy();
    CAF_REQUIRE_EQUAL(x.run(1), 1U);
    auto copy = x.plan.moves.at(0);
    CAF_REQUIRE(copy.added == member_index{3});
    x.is_stalled = true;
    x.in.members[3].is_up = false;
    CAF_CHECK_EQUAL(x.run(3), 0U);
    CAF_CHECK(x.plan.moves.at(0).reason == move_reason::running);
    x.in.members[3] = {!is_down, is_down, !is_down};
    CAF_CHECK_EQUAL(x.run(3), 1U);
    CAF_CHECK(x.plan.moves.empty());
    CAF_CHECK((x.leaders() == std::vector<uint32_t>{2, 1, 1, 0}));
  }
}

CAF_TEST(a copy needs room) {
  auto x = cluster_with_a_copy();
  x.follow_epoch();
  for (const auto& [ref, load] : x.in.partitions)
    x.in.space.partition_bytes[ref] = 1000;
  x.in.space.disks.assign(4, {1'000'000, 900'000});
  x.in.space.disks[3].room = 1200;
  CAF_CHECK_EQUAL(x.run(3), 0U);
}

CAF_TEST(an upgraded cluster gets an epoch only if that changes something) {
  balanced_cluster even{one_site(3), make_linearizable("default", 1), false};
  balanced_cluster far{
    {"a", "a", "b"}, make_linearizable("default", 1, "a:2,b:1"), false};
  for (auto* x : {&even, &far}) {
    x->run(3);
    CAF_CHECK_EQUAL(x->now().id.number, x == &even ? 2U : 3U);
  }
}

COVEY_FULL_RUN_TEST(the largest keyspace converges on a hundred nodes) {
  balanced_cluster x{one_site(100), make_linearizable("default", 1024)};
  CAF_CHECK_LESS_OR_EQUAL(spread_of(x.leaders()), 1U);
  for (uint32_t id = 0; id < 1024; ++id)
    x.costs[id] = 0.02;
  for (member_index m = 0; m < 10; ++m)
    x.load_leader(m, 0.09);
  x.run(rounds_per_minute);
  CAF_CHECK_LESS(x.peak(), 0.45);
}

} // namespace balance_seeds_test
