// Failover, sleep and failure of partition nodes, in virtual time.

#define CAF_SUITE consensus.cluster

#include "covey/tests/actors/linearizable/partition_cluster.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

namespace cluster_test {

using namespace covey;
using outcome = core::routed_completion::kind;
using status = core::operation_status;
using node_index = test::partition_cluster::index;

namespace {

struct timed_result : core::routed_completion {
  uint64_t elapsed_ms = 0;
};

struct cluster : test::partition_cluster {
  explicit cluster(size_t members = 3, uint32_t partitions = 1,
                   uint32_t replicas = 3, uint64_t seed = 1,
                   partition_node_options options = {})
    : partition_cluster(seed,
                        test::in_one_data_centre(members, replicas, partitions),
                        std::move(options)) {
    run(5000);
  }

  timed_result call(node_index via, std::vector<std::string> line) {
    std::optional<core::routed_completion> done;
    auto start_ms = now_ms;
    submit(via, line[1],
           core::command_list{core::command_mode::atomic, {}, {line}},
           line[0] != "get", {}, [&](core::routed_completion x) {
             done = std::move(x);
           });
    while (!done)
      step();
    return {std::move(*done), now_ms - start_ms};
  }
  std::string get(node_index via) {
    auto bytes = call(via, {"get", "k"}).result.bytes.str();
    return core::decode_reply(bytes).value().items.at(0).text;
  }
  bool succeeds(node_index via, std::vector<std::string> line) {
    auto x = call(via, std::move(line));
    return x.what == outcome::done && x.result.status == status::ok;
  }
  /// Cuts off two replicas of "k" from node 0 and from new epochs. Returns one.
  node_index isolate_majority() {
    auto voters = core::partition_placement{newest()}
                    .members(newest().keyspaces().front(), 0)
                    .voters;
    voters.erase(std::remove(voters.begin(), voters.end(), 0), voters.end());
    for (auto i : {voters[0], voters[1]}) {
      nodes[i].side = 1;
      nodes[i].hears_epochs = false;
    }
    run(3000);
    return voters[0];
  }
  void reconnect() {
    for (auto& x : nodes) {
      x.side = 0;
      x.hears_epochs = true;
    }
    run(5000);
  }
  uint64_t instance() const {
    return newest().keyspaces().front().instance;
  }
  node_index leader() {
    return leader_of("k").value();
  }
  node_index follower(size_t offset = 1) {
    return static_cast<node_index>((leader() + offset) % 3);
  }
  void restart_with_workers(const std::vector<uint32_t>& counts) {
    for (node_index i = 0; i < counts.size(); ++i) {
      crash(i);
      nodes[i].worker_count = counts[i];
      start(i);
    }
    run(10'000);
  }
  /// Submits an operation, and sets the result when it arrives.
  std::shared_ptr<std::optional<core::routed_completion>>
  begin(node_index via, std::string_view key, const core::operation& x,
        bool writes = true) {
    auto result = std::make_shared<std::optional<core::routed_completion>>();
    submit(via, key, x, writes, {}, [result](core::routed_completion done) {
      *result = std::move(done);
    });
    return result;
  }
  uint64_t term() {
    return worker_of(leader(), "k")
      .host->replicas()
      ->report()
      .at(partition_of("k").index)
      .term;
  }
  size_t stored_rows(node_index i) {
    nodes[i].engine->sync();
    return nodes[i].disk->durable[storage::partition_rows_table].size();
  }
};

/// The only replica is decommissioned while its successor is paused.
bool survives_decommission(bool finishes_early) {
  cluster x{2, 1, 1};
  x.finishes_early = finishes_early;
  x.call(0, {"set", "k", "kept"});
  auto successor = x.leader() == 0 ? node_index{1} : node_index{0};
  x.nodes[successor].paused_until_ms = x.now_ms + 2000;
  CAF_REQUIRE(x.decide(core::leave_member{x.newest().at(x.leader()).id}));
  x.run(10'000);
  CAF_CHECK(x.newest().change() == nullptr);
  return x.call(successor, {"get", "k"}).what == outcome::done
         && x.get(successor) == "kept";
}

bool deposed_leader_serves_old_value(core::raft::planted_bug bug) {
  partition_node_options options;
  options.replicas.raft.planted = bug;
  cluster x{3, 1, 3, 1, options};
  auto old = x.leader();
  auto via = x.follower();
  x.call(via, {"set", "k", "old"});
  CAF_CHECK_EQUAL(x.get(via), "old");
  x.nodes[old].side = 1;
  x.nodes[old].paused_until_ms = UINT64_MAX;
  CAF_REQUIRE(x.succeeds(via, {"set", "k", "new"}));
  x.network.reset(via, old);
  x.nodes[old].paused_until_ms = 0;
  return x.succeeds(old, {"get", "k"});
}

core::command_list increment() {
  return {core::command_mode::atomic, {}, {{"incr", "k"}}};
}

} // namespace

CAF_TEST(a read through a follower needs no round) {
  cluster x;
  x.call(0, {"set", "k", "v"});
  uint64_t round = 0;
  size_t witnesses = 0;
  x.on_frame = [&](const core::host_frame& frame) {
    for (const auto& item : frame.messages)
      if (const auto* append
          = std::get_if<core::raft::append_request>(&item.body.body))
        round = std::max(round, append->round);
    for (const auto& batch : frame.batches)
      witnesses += batch.witness.voter != 0 ? 1 : 0;
  };
  CAF_CHECK_EQUAL(x.get(x.follower()), "v");
  CAF_CHECK(round == 0 && witnesses == 1);
  CAF_CHECK_EQUAL(x.get(x.leader()), "v");
  CAF_CHECK_EQUAL(round, 1U);
}

CAF_TEST(a witness with a replaced voter id proves nothing) {
  cluster x;
  auto via = x.follower();
  auto leader = x.leader();
  x.call(via, {"set", "k", "v"});
  x.nodes[x.follower(2)].paused_until_ms = UINT64_MAX;
  x.nodes[via].hears_epochs = false;
  CAF_REQUIRE(x.decide(core::replace_voter{x.newest().at(via).id, 77}));
  while (x.nodes[leader].view + 1 < x.views.size())
    x.step();
  CAF_REQUIRE(x.leader_of("k") == leader);
  CAF_CHECK(!x.succeeds(via, {"get", "k"}));
}

CAF_TEST(a witness proves nothing for later reads) {
  using core::raft::planted_bug;
  CAF_CHECK(!deposed_leader_serves_old_value(planted_bug::none));
  CAF_CHECK(deposed_leader_serves_old_value(planted_bug::reuse_stale_term));
}

uint64_t entries_for_six_writes_during_a_sync(uint64_t us_per_reading) {
  cluster x;
  x.is_prompt = true;
  x.call(0, {"set", "k", "0"});
  x.run(200);
  x.us_per_reading = us_per_reading;
  auto before = x.leader_reports().at(0).applied;
  for (auto& node : x.nodes)
    node.is_sync_stalled = true;
  for (node_index i = 0; i < 6; ++i) {
    x.begin(i % 3, "k", increment());
    x.run(10);
  }
  for (auto& node : x.nodes)
    node.is_sync_stalled = false;
  x.run(200);
  CAF_CHECK_EQUAL(x.get(0), "6");
  return x.leader_reports().at(0).applied - before;
}

CAF_TEST(writes that arrive during a sync share the next entry) {
  CAF_CHECK_EQUAL(entries_for_six_writes_during_a_sync(0), 2u);
}

CAF_TEST(slow writes run beside a sync) {
  CAF_CHECK_GREATER(entries_for_six_writes_during_a_sync(500), 2u);
}

CAF_TEST(a stalled disk of any replica delays a write by one short wait) {
  for (node_index stalled = 0; stalled < 3; ++stalled) {
    cluster x;
    x.is_prompt = true;
    x.step_ms = 1;
    auto longest_ms = [&] {
      uint64_t result = 0;
      for (int i = 0; i < 50; ++i)
        result = std::max(result, x.call(x.leader(), {"incr", "k"}).elapsed_ms);
      return result;
    };
    auto usual_ms = longest_ms();
    x.nodes[stalled].is_sync_stalled = true;
    // Either follower may be one step ahead of the other.
    CAF_CHECK_LESS_OR_EQUAL(longest_ms(),
                            usual_ms + core::raft::max_deferral_ms + 1);
    CAF_CHECK_EQUAL(x.get(x.leader()), "100");
  }
}

CAF_TEST(a member leaves only after its replicas have moved) {
  CAF_CHECK(survives_decommission(false));
  CAF_CHECK(!survives_decommission(true));
}

CAF_TEST(a write in flight survives a pause of a sleeping leader) {
  cluster x;
  auto via = x.follower();
  x.call(via, {"incr", "k"});
  x.run(2000);
  x.nodes[x.leader()].paused_until_ms = x.now_ms + 3000;
  auto result = x.call(via, {"incr", "k"});
  CAF_CHECK(result.what == outcome::done);
  CAF_CHECK_LESS(result.elapsed_ms, 1500U);
  x.run(5000);
  CAF_CHECK_EQUAL(x.get(via), "2");
}

CAF_TEST(a long operation delays only its partition and causes no election) {
  cluster x{3, 4};
  x.cpu_us_per_check = 10'000;
  auto via = x.follower();
  auto term = x.term();
  x.nodes[x.leader()].helper_speed = 0;
  auto hasty = x.begin(
    via, "k",
    core::command_list{core::command_mode::atomic, {}, {1000, {"incr", "k"}}});
  x.run(100);
  x.is_patient = true;
  auto patient = x.begin(
    via, "k",
    core::command_list{core::command_mode::atomic, {}, {{"incr", "k"}}});
  for (int i = 0; i < 100; ++i) {
    x.run(100);
    if (auto key = std::to_string(i);
        x.partition_of(key).index != x.partition_of("k").index)
      CAF_CHECK(x.succeeds(via, {"set", key, "v"}));
  }
  auto kill = x.begin(
    via, "k", core::command_list{core::command_mode::interrupt, {}, {}}, false);
  x.run(200);
  CAF_CHECK(kill->value().what == outcome::done);
  CAF_CHECK(hasty->value().what == outcome::timed_out);
  CAF_CHECK(!patient->has_value());
  x.nodes[x.leader()].helper_speed = 50;
  x.run(500);
  CAF_CHECK(patient->value().what == outcome::done);
  CAF_CHECK_EQUAL(x.get(via), "1001");
  CAF_CHECK_EQUAL(x.term(), term);
}

CAF_TEST(large operations are admitted in the order of their arrival) {
  auto queue = std::make_shared<operation_queue>();
  std::vector<std::unique_ptr<operation_queue::place>> places(5);
  for (auto& x : places)
    x = std::make_unique<operation_queue::place>(queue, 2);
  CAF_CHECK(places[1]->is_admitted() && !places[2]->is_admitted());
  places[2].reset();
  CAF_CHECK(!places[3]->is_admitted());
  places[1].reset();
  CAF_CHECK(places[0]->is_admitted() && places[3]->is_admitted());
  CAF_CHECK(!places[4]->is_admitted());
}

CAF_TEST(the large operations of all workers of a node take turns) {
  partition_node_options options;
  options.replicas.execution.work.small_bytes = 1000;
  options.replicas.large_operations = 1;
  cluster x{1, 4, 1, 1, options};
  x.restart_with_workers({2});
  x.is_patient = true;
  x.nodes[0].helper_speed = 0;
  std::map<uint32_t, std::string> keys;
  for (int i = 0; keys.size() < 4; ++i)
    keys[x.partition_of(std::to_string(i)).index] = std::to_string(i);
  auto spared = keys.extract(keys.begin()).mapped();
  std::vector<std::shared_ptr<std::optional<core::routed_completion>>> results;
  results.reserve(keys.size());
  for (const auto& [partition, key] : keys)
    results.push_back(
      x.begin(0, key,
              core::command_list{core::command_mode::atomic,
                                 {},
                                 {{"append", key, std::string(2000, 'v')}}}));
  x.run(1000);
  size_t running = 0;
  for (const auto& worker : x.nodes[0].workers)
    for (const auto& job : worker.jobs)
      running += job.is_upkeep ? 0 : 1;
  CAF_CHECK_EQUAL(running, 1U);
  CAF_CHECK(x.succeeds(0, {"set", spared, "small"}));
  x.nodes[0].helper_speed = 50;
  x.run(2000);
  for (const auto& result : results) {
    auto replies = core::decode_reply(result->value().result.bytes.view());
    CAF_CHECK_EQUAL(replies.value().items.at(0).number, 2000);
  }
}

CAF_TEST(a request that waits for a stuck disk still times out) {
  cluster x;
  x.is_patient = true;
  x.nodes[x.leader()].rows_are_cached = false;
  x.nodes[x.leader()].helper_speed = 0;
  auto result = x.call(x.follower(), {"get", "k"});
  CAF_CHECK(result.what == outcome::timed_out);
  CAF_CHECK_LESS(result.elapsed_ms, 3200U);
}

CAF_TEST(a power cut leaves all pieces of an operation or none) {
  constexpr int keys = 12;
  partition_node_options options;
  options.replicas.execution.piece_bytes = 40'000;
  const std::string value(40'000, 'v');
  core::command_list large{core::command_mode::atomic, {}, {}};
  std::vector<std::string> exists{"exists"};
  for (int i = 0; i < keys; ++i) {
    large.commands.push_back({"set", std::to_string(i), value});
    exists.push_back(std::to_string(i));
  }
  // This row needs fragments.
  auto long_value = value;
  while (long_value.size() < 8 * value.size())
    long_value += std::to_string(long_value.size());
  large.commands.push_back({"set", "k", long_value});
  std::set<int64_t> outcomes;
  for (uint64_t steps = 1; steps < 100; steps += 3) {
    cluster x{3, 1, 3, steps, options};
    x.on_frame = [&](const core::host_frame& frame) {
      for (const auto& message : frame.messages)
        if (const auto* append
            = std::get_if<core::raft::append_request>(&message.body.body))
          for (const auto& entry : append->entries)
            CAF_REQUIRE_LESS(entry.effects.size(), 2 * value.size());
    };
    auto done = x.begin(x.leader(), "k", large);
    x.run(steps * x.step_ms);
    auto was_acknowledged = done->has_value();
    for (node_index i = 0; i < 3; ++i)
      x.crash(i);
    for (node_index i = 0; i < 3; ++i)
      x.start(i);
    x.run(3000);
    auto reply = x.call(0, exists).result.bytes.str();
    auto found = core::decode_reply(reply).value().items.at(0).number;
    CAF_CHECK(found == keys || (found == 0 && !was_acknowledged));
    outcomes.insert(found);
    if (found != 0)
      CAF_CHECK(x.get(0) == long_value);
  }
  CAF_CHECK_EQUAL(outcomes, (std::set<int64_t>{0, keys}));
}

CAF_TEST(one large value is logged in fragments and survives a restart) {
  partition_node_options options;
  options.replicas.value_bytes = 16 << 20;
  cluster x{3, 1, 3, 1, options};
  size_t largest = 0;
  x.on_frame = [&largest](const core::host_frame& frame) {
    for (const auto& message : frame.messages)
      if (const auto* append
          = std::get_if<core::raft::append_request>(&message.body.body))
        for (const auto& entry : append->entries)
          largest = std::max(largest, entry.effects.size());
    for (const auto& response : frame.responses)
      CAF_REQUIRE(response.results.view() != core::notice::large_entry);
  };
  std::string value;
  while (value.size() < 5'000'000)
    value += std::to_string(value.size());
  CAF_REQUIRE(x.succeeds(x.leader(), {"set", "k", value}));
  CAF_CHECK(largest > 1'000'000 && largest < 2 << 20);
  for (node_index i = 0; i < 3; ++i) {
    x.crash(i);
    x.start(i);
  }
  x.run(3000);
  CAF_CHECK(x.get(0) == value);
}

CAF_TEST(writes wait for the write out of a majority and reads go on) {
  for (auto leader_lags : {true, false}) {
    cluster x;
    auto via = x.leader();
    auto term = x.term();
    x.call(via, {"set", "k", "kept"});
    for (node_index i = 0; i < 3; ++i)
      x.nodes[i].upkeep_speed = (i == via) == leader_lags ? 0 : 50;
    // Two memtables hold about 50 of these.
    int accepted = 0;
    while (accepted < 100
           && x.succeeds(
             via, {"set", std::to_string(accepted), std::string(10'000, 'v')}))
      ++accepted;
    CAF_CHECK(accepted > 20 && accepted < 60);
    if (leader_lags)
      CAF_CHECK_EQUAL(x.get(via), "kept");
    for (auto& node : x.nodes)
      node.upkeep_speed = 50;
    CAF_CHECK(x.succeeds(via, {"set", "k", "v"}));
    CAF_CHECK_EQUAL(x.term(), term);
  }
}

CAF_TEST(a leader reports the lag of expiry until it has deleted the key) {
  cluster x;
  auto leader = x.leader();
  auto take_lag_ms = [&] {
    auto* replicas = x.nodes[leader].workers.front().host->replicas();
    return replicas->take_activity().expiry_lag_ms;
  };
  CAF_REQUIRE(x.succeeds(leader, {"set", "k", "v", "px", "10000"}));
  // An idle leader notices the time only at a tick, which also measures the
  // lag.
  x.run(3000);
  CAF_CHECK_EQUAL(take_lag_ms(), 0U);
  for (auto& node : x.nodes)
    node.clock_ahead_ms = 60'000;
  x.run(2000);
  CAF_CHECK_GREATER(take_lag_ms(), 40'000U);
  x.run(2000);
  CAF_CHECK_EQUAL(take_lag_ms(), 0U);
}

CAF_TEST(a split vote does not double the time of a failover) {
  uint64_t longest_ms = 0;
  for (uint64_t seed = 1; seed <= covey::test::long_cases(100); ++seed) {
    cluster x{3, 1, 3, seed};
    auto via = x.follower();
    x.call(via, {"incr", "k"});
    x.nodes[x.leader()].paused_until_ms = x.now_ms + 5000;
    longest_ms = std::max(longest_ms, x.call(via, {"incr", "k"}).elapsed_ms);
  }
  CAF_CHECK_LESS(longest_ms, 1500U);
}

CAF_TEST(without a majority requests fail and later ones fail at once) {
  cluster x;
  auto via = x.leader();
  auto others = {x.follower(1), x.follower(2)};
  for (auto i : others)
    x.crash(i);
  auto first = x.call(via, {"set", "k", "unknown"});
  CAF_CHECK(first.what == outcome::no_leader && first.maybe_written);
  auto second = x.call(via, {"set", "k", "refused"});
  CAF_CHECK(second.what == outcome::no_leader && !second.maybe_written);
  CAF_CHECK_LESS(second.elapsed_ms, 100U);
  x.start(*others.begin());
  x.run(1500);
  CAF_CHECK_NOT_EQUAL(x.get(via), "refused");
}

CAF_TEST(a host whose store has failed takes events until its next turn) {
  cluster x;
  auto broken = x.follower();
  auto via = x.leader();
  x.crash(broken);
  for (auto& row : x.nodes[broken].disk->durable[storage::partition_log_table])
    row.second.clear();
  x.start(broken);
  auto& host = *x.worker_of(broken, "k").host;
  CAF_REQUIRE(host.replicas()->store().failed());
  host.disconnected(via);
  CAF_REQUIRE(x.decide(core::add_member{core::test::make_member("new")}));
  host.adopt(x.views.back());
  host.disconnected(x.newest().members() - 1);
  CAF_CHECK(host.replicas()->report().empty());
  CAF_CHECK(!host.replicas()->is_configured());
  CAF_CHECK(host.run_turn({}).failure != storage::status::ok);
  CAF_CHECK(host.replicas() == nullptr);
}

CAF_TEST(idle traffic does not grow with the number of partitions) {
  auto idle_bytes = [](uint32_t partitions) {
    cluster x{3, partitions};
    x.run(5000);
    auto before = x.bytes_sent;
    x.run(5000);
    return x.bytes_sent - before;
  };
  CAF_CHECK_EQUAL(idle_bytes(64), idle_bytes(1));
}

CAF_TEST(
  each replica has one worker and its rows survive any change of workers) {
  cluster x{3, 16};
  int rounds = 0;
  for (uint32_t workers : {4, 3, 1, 8}) {
    x.restart_with_workers({workers, 2, workers + 1});
    std::multiset<uint32_t> driven;
    for (auto& w : x.nodes[0].workers) {
      auto replicas = w.host->replicas()->report();
      CAF_CHECK_GREATER_OR_EQUAL(replicas.size(), 16 / workers);
      for (const auto& replica : replicas)
        driven.insert(replica.partition);
    }
    for (uint32_t i = 0; i < 16; ++i)
      CAF_CHECK_EQUAL(driven.count(i), 1U);
    ++rounds;
    for (int key = 0; key < 40; ++key) {
      auto via = static_cast<node_index>(key % 3);
      auto done = x.call(via, {"incr", std::to_string(key)});
      auto replies = core::decode_reply(done.result.bytes).value();
      CAF_CHECK_EQUAL(replies.items.at(0).number, rounds);
    }
  }
}

CAF_TEST(groups stay asleep among nodes with different numbers of workers) {
  cluster x{3, 16};
  x.restart_with_workers({1, 4, 6});
  auto before = x.bytes_sent;
  x.run(5000);
  // 11 hosts send 50 heartbeats to each of 2 peers, and nothing else.
  auto heartbeat = core::encode(core::host_frame{}).size();
  CAF_CHECK_EQUAL(x.bytes_sent - before, heartbeat * 11 * 50 * 2);
}

CAF_TEST(
  a stalled worker loses its leadership while the rest of its node runs) {
  cluster x{3, 16};
  x.restart_with_workers({2, 3, 4});
  auto via = x.follower();
  x.worker_of(x.leader(), "k").paused_until_ms = x.now_ms + 5000;
  auto result = x.call(via, {"incr", "k"});
  CAF_CHECK(result.what == outcome::done);
  CAF_CHECK_LESS(result.elapsed_ms, 1500U);
}

CAF_TEST(a host refuses a frame about a partition of another worker) {
  cluster x{3, 16};
  x.restart_with_workers({2});
  core::host_frame frame;
  frame.batches.emplace_back().partition = x.partition_of("k");
  auto& owner = x.worker_of(0, "k");
  for (auto& w : x.nodes[0].workers)
    CAF_CHECK_EQUAL(w.host->receive(1, core::encode(frame)), &w == &owner);
}

CAF_TEST(emptying a keyspace deletes its rows and raises its versions) {
  cluster x;
  auto before = x.call(0, {"set", "k", "v"}).result.version;
  x.run(1000);
  CAF_CHECK_GREATER(x.stored_rows(1), 1U);
  x.decide(core::empty_keyspace{"default", 1, false});
  x.run(2000);
  // The settings of the new instance.
  CAF_CHECK_EQUAL(x.stored_rows(1), 1U);
  CAF_CHECK(before < x.call(0, {"set", "k", "v"}).result.version);
}

CAF_TEST(a keyspace is not emptied while a majority of a partition is cut off) {
  cluster x{5};
  auto isolated = x.isolate_majority();
  auto old_instance = x.instance();
  CAF_REQUIRE(x.decide(core::empty_keyspace{"default", 1, false}));
  x.run(5000);
  CAF_CHECK_EQUAL(x.instance(), old_instance);
  CAF_CHECK(x.succeeds(isolated, {"set", "k", "one holder"}));
  CAF_CHECK(!x.succeeds(0, {"set", "k", "another holder"}));
  x.reconnect();
  CAF_CHECK_GREATER(x.instance(), old_instance);
  CAF_CHECK_EQUAL(x.get(isolated), "");
}

CAF_TEST(a closed partition serves nothing under a leader with an old epoch) {
  cluster x;
  x.call(0, {"set", "k", "kept"});
  // Node 0 would finish the change.
  x.nodes[0].paused_until_ms = UINT64_MAX;
  x.run(3000);
  auto closer = x.leader_of("k") == 2 ? node_index{2} : node_index{1};
  auto stale = static_cast<node_index>(3 - closer);
  x.nodes[stale].hears_epochs = x.nodes[0].hears_epochs = false;
  x.crash(0);
  CAF_REQUIRE(x.decide(core::empty_keyspace{"default", 1, false}));
  for (int i = 0; i < 100 && !x.is_logged(stale, x.newest().id()); ++i)
    x.run(100);
  CAF_REQUIRE(x.is_logged(stale, x.newest().id()));
  x.nodes[closer].hears_epochs = false;
  x.nodes[closer].view = 0;
  x.crash(closer);
  x.start(closer);
  x.run(3000);
  CAF_REQUIRE(x.leader_of("k").has_value());
  CAF_CHECK(!x.succeeds(stale, {"get", "k"}));
  auto write = x.call(stale, {"set", "k", "lost"});
  CAF_CHECK(write.what == outcome::no_leader && !write.maybe_written);
  CAF_REQUIRE(x.decide(core::cancel_closing{"default"}));
  x.reconnect();
  CAF_CHECK_EQUAL(x.get(stale), "kept");
}

CAF_TEST(settings take effect through the log whatever epoch a node has) {
  cluster x;
  x.call(0, {"set", "k", "kept"});
  x.call(0, {"set", "brief", "v", "px", "3000"});
  auto stale = x.follower();
  x.nodes[stale].hears_epochs = false;
  auto alter = [&](bool read_only) {
    core::alter_keyspace change;
    change.name = "default";
    change.read_only = read_only;
    change.default_ttl_s = 100;
    CAF_REQUIRE(x.decide(change));
    CAF_CHECK(!x.is_logged(stale, x.newest().id()));
    x.run(1500);
    CAF_CHECK(x.is_logged(stale, x.newest().id()));
  };
  alter(true);
  for (const auto& line : std::vector<std::vector<std::string>>{
         {"set", "k", "v"}, {"del", "k"}, {"incr", "n"}})
    CAF_CHECK(x.call(stale, line).result.status == status::read_only);
  CAF_CHECK_EQUAL(x.get(stale), "kept");
  auto rows = x.stored_rows(stale);
  x.run(3000);
  CAF_CHECK_LESS(x.stored_rows(stale), rows);
  alter(false);
  CAF_CHECK(x.succeeds(stale, {"set", "k", "v"}));
  x.run(101'000);
  CAF_CHECK_EQUAL(x.get(stale), "");
}

CAF_TEST(with full followers only growth is refused) {
  cluster x;
  auto via = x.leader();
  x.call(via, {"set", "k", "kept"});
  x.run(2000);
  x.nodes[x.follower(1)].disk_full = x.nodes[x.follower(2)].disk_full = true;
  x.run(200);
  CAF_CHECK(x.call(via, {"set", "k", "v"}).result.status == status::disk_full);
  CAF_CHECK_EQUAL(x.get(via), "kept");
  CAF_CHECK(x.succeeds(via, {"del", "k"}));
  x.nodes[x.follower()].disk_full = false;
  x.run(200);
  CAF_CHECK(x.succeeds(via, {"set", "k", "v"}));
}

CAF_TEST(a majority with room keeps writing and the full node stops growing) {
  partition_node_options options;
  options.replicas.reserve_bytes = 20'000;
  cluster x{3, 1, 3, 1, options};
  auto full = x.leader();
  x.nodes[full].disk_full = true;
  x.run(200);
  size_t most_rows = 0;
  for (int i = 0; i < 100; ++i) {
    CAF_CHECK(
      x.succeeds(full, {"set", std::to_string(i), std::string(1000, 'v')}));
    most_rows = std::max(most_rows, x.stored_rows(full));
  }
  CAF_CHECK_LESS(most_rows, 40U);
  CAF_CHECK_EQUAL(x.stored_rows(full), 0U);
  x.nodes[full].disk_full = false;
  x.run(10'000);
  CAF_CHECK_GREATER(x.stored_rows(full), 100U);
  CAF_CHECK_EQUAL(x.leader(), full);
}

CAF_TEST(a full node takes its copy back when the partition needs it) {
  partition_node_options options;
  options.replicas.reserve_bytes = 20'000;
  for (auto stops_leader : {false, true}) {
    cluster x{3, 1, 3, 1, options};
    auto full = x.follower(1);
    auto stopped = stops_leader ? x.leader() : x.follower(2);
    x.nodes[full].disk_full = true;
    x.run(200);
    for (int i = 0; i < 100; ++i)
      x.call(full, {"set", std::to_string(i), std::string(1000, 'v')});
    x.call(full, {"set", "k", "kept"});
    x.run(10'000);
    CAF_REQUIRE_EQUAL(x.stored_rows(full), 0U);
    x.crash(stopped);
    x.run(10'000);
    CAF_CHECK_EQUAL(x.get(full), "kept");
    CAF_CHECK(x.succeeds(full, {"del", "k"}));
    CAF_CHECK(x.call(full, {"set", "k", "v"}).result.status
              == status::disk_full);
    x.start(stopped);
    x.run(10'000);
    CAF_CHECK(x.succeeds(full, {"set", "k", "v"}));
    x.run(10'000);
    CAF_CHECK_EQUAL(x.stored_rows(full), 0U);
  }
}

CAF_TEST(the replica that takes most of the reserve is exhausted first) {
  core::reserve_guard guard{1600};
  auto take = [&](uint32_t partition, size_t bytes) {
    core::raft::append_request x;
    x.entries.push_back({1, 1, nullptr, std::string(bytes, 'e')});
    auto exhausted = guard.note_received({1, partition}, {1, 2, 1, x});
    return exhausted ? static_cast<int>(exhausted->index) : -1;
  };
  CAF_CHECK_EQUAL(take(0, 5000), -1);
  guard.set_full(true);
  CAF_CHECK_EQUAL(take(0, 1550), -1);
  CAF_CHECK_EQUAL(take(1, 80), 0);
  CAF_CHECK_EQUAL(take(1, 80), -1);
  core::raft::message page{1, 2, 1, core::raft::snapshot_step{}};
  CAF_CHECK(guard.admits({1, 0}, page));
  guard.set_low(true);
  CAF_CHECK(!guard.admits({1, 0}, page));
  CAF_CHECK(guard.admits({1, 1}, page));
  CAF_CHECK_EQUAL(take(2, 10), 1);
  guard.set_full(false);
  CAF_CHECK(guard.state_of({1, 0}) == core::raft::disk_state::has_room);
}

CAF_TEST(full nodes give their partitions to the nodes that join) {
  cluster x{1, 16, 1};
  for (int i = 0; i < 64; ++i)
    x.call(0, {"set", std::to_string(i), "v"});
  x.run(1000);
  auto rows = x.stored_rows(0);
  x.nodes[0].disk_full = true;
  CAF_REQUIRE(x.decide(core::add_member{core::test::make_member("new")}));
  x.run(10'000);
  CAF_CHECK(x.newest().change() == nullptr);
  CAF_CHECK_LESS(x.stored_rows(0), rows);
  CAF_CHECK_EQUAL(x.stored_rows(0) + x.stored_rows(1), rows);
}

CAF_TEST(a removal waits for a majority or for accepted loss) {
  cluster x{5};
  x.call(0, {"set", "k", "kept"});
  x.run(1000);
  auto voters = core::partition_placement{x.newest()}
                  .members(x.newest().keyspaces().front(), 0)
                  .voters;
  std::vector<core::uuid> lost;
  for (auto i : {voters[0], voters[1]}) {
    x.crash(i);
    lost.push_back(x.newest().at(i).id);
    x.decide(core::remove_member{lost.back()});
  }
  x.run(5000);
  CAF_CHECK_EQUAL(x.newest().epoch().changes.size(), 2U);
  CAF_REQUIRE(x.decide(core::accept_loss{lost}));
  x.run(8000);
  CAF_CHECK(x.newest().epoch().changes.empty());
  CAF_CHECK_EQUAL(x.get(voters[2]), "kept");
}

} // namespace cluster_test
