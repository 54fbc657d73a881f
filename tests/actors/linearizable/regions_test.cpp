// Round trips, failover and stale reads among three data centres, in virtual
// time.

#define CAF_SUITE consensus.regions

#include "covey/tests/actors/linearizable/cluster_faults.hpp"
#include "covey/tests/actors/linearizable/large_values.hpp"

#include <caf/test/unit_test.hpp>

namespace regions_test {

using namespace covey;
using node_index = test::partition_cluster::index;
using command_lines = std::vector<std::vector<std::string>>;
using names = std::set<std::string>;

namespace {

constexpr uint32_t round_trip_ms = 200;

/// Nodes 0 and 1 are in the east, 2 and 3 in the west, and 4 in the north.
test::cluster_shape shape_of(std::string_view replication,
                             const std::string& leaders, uint32_t partitions) {
  test::cluster_shape result{{"east", "east", "west", "west", "north"},
                             core::parse_replication(replication).value(),
                             partitions};
  result.layout.may_split = result.layout.has_transactions = true;
  result.leaders = leaders;
  return result;
}

test::cluster_shape led_from_the_east(uint32_t partitions) {
  return shape_of("east:1,west:1,north:1", "east", partitions);
}

partition_node_options with_large_values(core::raft::planted_bug bug) {
  partition_node_options result;
  result.replicas.raft.planted = bug;
  result.replicas.value_bytes = 4 << 20;
  return result;
}

struct response {
  uint64_t elapsed_ms = 0;
  /// Of the first command; nothing if the request has failed.
  std::optional<core::reply> reply;
};

struct cluster : test::partition_cluster {
  explicit cluster(const test::cluster_shape& shape,
                   const test::link_quality& quality = {round_trip_ms / 2},
                   core::raft::planted_bug bug = core::raft::planted_bug::none)
    : partition_cluster(1, shape, with_large_values(bug)) {
    is_prompt = true;
    network.set_quality("east", "west", quality);
    network.set_quality("east", "north", quality);
    network.set_quality("west", "north", quality);
    for (int i = 0; i < 30 && !is_as_placed(); ++i)
      run(1000);
    CAF_REQUIRE(is_as_placed());
    run(2000);
  }

  /// The commands are atomic. Only a single one may be stale.
  void begin(node_index via, const command_lines& lines, bool may_be_stale,
             const std::function<void(response)>& done) {
    core::command_list list{core::command_mode::atomic, {}, lines};
    auto finish = [this, done, began_ms = now_ms](bool has_result,
                                                  std::string_view bytes) {
      response x{now_ms - began_ms, std::nullopt};
      if (has_result)
        x.reply = core::decode_reply(bytes).value().items.at(0);
      done(std::move(x));
    };
    auto writes = lines[0][0] != "get";
    if (may_be_stale) {
      core::routed_request x{
        0, writes, now_ms + 5000, {{}, encode_operation(list)}};
      x.may_be_stale = true;
      return nodes[via].gateway->route(
        {{core::slot_of(lines[0][1], true)}}, x,
        [finish](const core::routed_completion& y) {
          finish(y.what == core::routed_completion::kind::done,
                 y.result.bytes.view());
        });
    }
    core::spanning_request x{0, list, {}, {}, writes, now_ms + 5000};
    std::vector<std::string> keys;
    for (const auto& line : lines)
      x.call_keys.emplace_back(keys.emplace_back(line[1]));
    nodes[via].gateway->transact(
      x, keys, [finish](const core::transaction_outcome& y) {
        const auto* result = std::get_if<core::operation_result>(&y);
        auto is_ok
          = result != nullptr && result->status == core::operation_status::ok;
        finish(is_ok, is_ok ? result->bytes : "");
      });
  }
  response call(node_index via, const std::vector<std::string>& line,
                bool may_be_stale = false) {
    std::optional<response> result;
    begin(via, {line}, may_be_stale, [&result](response x) {
      result = std::move(x);
    });
    while (!result)
      step();
    return std::move(*result);
  }
  /// Of the first partition.
  uint64_t term() {
    return leader_reports()[0].term;
  }
  /// "failed" if there is no reply.
  std::string stale_get(node_index via) {
    auto reply = call(via, {"get", "k"}, true).reply;
    return reply ? reply->text : "failed";
  }

  /// The mean of ten requests by each of twenty clients, which pause for up to
  /// 100 ms. `request` gets a new number each time.
  double round_trips(node_index via,
                     const std::function<command_lines(size_t)>& request) {
    constexpr size_t total = 200;
    step_ms = 1;
    std::multiset<uint64_t> starts_ms;
    while (starts_ms.size() < 20)
      starts_ms.insert(now_ms + random() % 100);
    size_t begun = 0;
    size_t ended = 0;
    uint64_t sum_ms = 0;
    for (; ended < total; step())
      for (;
           begun < total && !starts_ms.empty() && *starts_ms.begin() <= now_ms;
           starts_ms.erase(starts_ms.begin()))
        begin(via, request(begun++), false, [&](const response& x) {
          CAF_CHECK(x.reply.has_value());
          ++ended;
          sum_ms += x.elapsed_ms;
          starts_ms.insert(now_ms + random() % 100);
        });
    auto result = static_cast<double>(sum_ms) / total / round_trip_ms;
    CAF_MESSAGE(result << " round trips");
    return result;
  }

  /// A hash tag in each partition.
  std::vector<std::string> tags() const {
    std::vector<std::string> result(newest().keyspaces().front().partitions);
    for (int i = 0; std::count(result.begin(), result.end(), "") != 0; ++i) {
      auto tag = "{" + std::to_string(i) + "}";
      result[partition_of(tag).index] = tag;
    }
    return result;
  }
  /// Has "none" if a partition has no leader.
  names leading_data_centres() {
    names result;
    auto reports = leader_reports();
    for (auto id : core::group_ids(newest().keyspaces().front())) {
      auto leader = reports[id].leader;
      result.insert(leader ? newest().at(*leader).data_centre : "none");
    }
    return result;
  }
};

} // namespace

CAF_TEST(a write or strong read waits once for the nearest majority) {
  cluster x{led_from_the_east(1)};
  // One of these nodes leads.
  for (node_index via : {0, 1})
    for (const auto& line : command_lines{{"set", "k", "v"}, {"get", "k"}})
      CAF_CHECK_LESS_OR_EQUAL(x.round_trips(via,
                                            [&line](size_t) {
                                              return command_lines{line};
                                            }),
                              1.1);
}

CAF_TEST(a transaction over four partitions takes three round trips) {
  cluster x{led_from_the_east(4)};
  auto tags = x.tags();
  auto request = [&tags](size_t number) {
    command_lines result;
    result.reserve(tags.size());
    for (const auto& tag : tags)
      result.push_back({"incr", tag + std::to_string(number)});
    return result;
  };
  // Each of the three steps may take as long as a write.
  CAF_CHECK_LESS_OR_EQUAL(x.round_trips(0, request), 3 * 1.1);
}

CAF_TEST(transactions on a hot key keep their rate when most must give up) {
  cluster x{led_from_the_east(2)};
  auto tags = x.tags();
  auto commits_of = [&](size_t clients, size_t hot) {
    size_t running = 0;
    size_t begun = 0;
    size_t commits = 0;
    // Only the steady state counts, after the first clients have given up.
    auto from_ms = x.now_ms + 10'000;
    for (auto end_ms = from_ms + 30'000; x.now_ms < end_ms || running > 0;
         x.step())
      for (; running < clients && x.now_ms < end_ms; ++running)
        x.begin(2,
                {{"incr", tags[hot]},
                 {"incr", tags[1 - hot] + std::to_string(++begun)}},
                false, [&, end_ms](const response& y) {
                  --running;
                  if (y.reply && x.now_ms >= from_ms && x.now_ms < end_ms)
                    ++commits;
                });
    CAF_MESSAGE(clients << " clients: " << commits << " commits");
    return commits;
  };
  for (size_t hot : {0, 1}) {
    auto few = commits_of(3, hot);
    CAF_CHECK_GREATER(few, 20U);
    CAF_CHECK_GREATER_OR_EQUAL(5 * commits_of(24, hot), 4 * few);
  }
}

CAF_TEST(steady writers do not starve a read of many keys) {
  constexpr size_t keys = 24;
  cluster x{led_from_the_east(2), {40}};
  auto tags = x.tags();
  auto key = [&tags](size_t i) {
    return tags[i % tags.size()] + std::to_string(i % keys);
  };
  command_lines gets;
  for (size_t i = 0; i < keys; ++i)
    gets.push_back({"get", key(i)});
  size_t writers = 0;
  size_t commits = 0;
  size_t reads = 0;
  auto is_reading = false;
  for (; reads < 10 || writers > 0; x.step()) {
    for (; reads < 10 && writers < 3; ++writers) {
      auto i = x.random() % keys;
      x.begin(
        x.random() % x.nodes.size(),
        {{"incr", key(i)}, {"incr", key(i + 1)}, {"incr", key(i + keys / 2)}},
        false, [&](const response& y) {
          --writers;
          commits += y.reply ? 1 : 0;
        });
    }
    if (reads < 10 && !std::exchange(is_reading, true))
      x.begin(2, gets, false, [&](const response& y) {
        CAF_MESSAGE("a read took " << y.elapsed_ms << " ms");
        CAF_CHECK(y.reply.has_value());
        is_reading = false;
        ++reads;
      });
  }
  CAF_CHECK_GREATER(commits, 3 * reads);
}

CAF_TEST(an eventual read stays in its data centre) {
  cluster x{led_from_the_east(1)};
  x.call(0, {"set", "k", "v"});
  // First the group is awake, and then it has slept for longer than the limit.
  for (uint64_t pause_ms : {300, 10'000}) {
    x.run(pause_ms);
    for (node_index via = 0; via < 5; ++via) {
      auto read = x.call(via, {"get", "k"}, true);
      CAF_CHECK_EQUAL(read.reply.value().text, "v");
      CAF_CHECK_LESS(read.elapsed_ms, round_trip_ms / 10);
    }
  }
}

CAF_TEST(a replica that is cut off serves eventual reads until the limit) {
  cluster x{led_from_the_east(1)};
  x.call(0, {"set", "k", "old"});
  x.run(3000);
  x.nodes[4].side = 1;
  x.call(0, {"set", "k", "new"});
  auto acknowledged_ms = x.now_ms;
  x.run(core::automatic_staleness_ms - 1000);
  CAF_CHECK_EQUAL(x.stale_get(4), "old");
  while (x.stale_horizon_ms(x.now_ms) <= acknowledged_ms)
    x.step();
  CAF_CHECK_EQUAL(x.stale_get(4), "failed");
  x.nodes[4].side = 0;
  x.run(2000);
  CAF_CHECK_EQUAL(x.stale_get(4), "new");
}

CAF_TEST(an idle leader in the minority stops serving eventual reads) {
  cluster x{shape_of("east:2,west:2,north:1", "east", 1)};
  x.call(0, {"set", "k", "old"});
  x.run(5000);
  x.nodes[0].side = x.nodes[1].side = 1;
  x.call(2, {"set", "k", "new"});
  auto acknowledged_ms = x.now_ms;
  while (x.stale_horizon_ms(x.now_ms) <= acknowledged_ms)
    x.step();
  for (node_index via : {0, 1})
    CAF_CHECK_EQUAL(x.stale_get(via), "failed");
}

CAF_TEST(the limit holds while a deposed leader excuses the silence of others) {
  using core::raft::planted_bug;
  for (auto bug : {planted_bug::none, planted_bug::ignore_majority_age}) {
    auto shape = shape_of("east:2,west:2,north:1", "east", 1);
    shape.stale_reads_ms = 1000;
    cluster x{shape, {5}, bug};
    x.call(0, {"set", "k", "old"});
    x.run(200);
    auto leader = x.leader_of("k").value();
    auto follower = static_cast<node_index>(1 - leader);
    CAF_CHECK_LESS(x.call(follower, {"get", "k"}, true).elapsed_ms, 20U);
    x.always_transfers = leader;
    x.nodes[0].side = x.nodes[1].side = 1;
    CAF_REQUIRE(x.call(2, {"set", "k", "new"}).reply.has_value());
    x.run(shape.stale_reads_ms);
    CAF_CHECK_EQUAL(x.stale_get(follower),
                    bug == planted_bug::none ? "failed" : "old");
  }
}

CAF_TEST(a sleeping leader learns of a successor that it cannot reach) {
  // Which of the followers wins depends on the length of the pause.
  for (uint64_t pause_ms = 600; pause_ms <= 1000; pause_ms += 50) {
    auto shape = led_from_the_east(1);
    shape.stale_reads_ms = 1000;
    cluster x{shape, {5}};
    x.call(0, {"set", "k", "old"});
    auto leader = x.leader_of("k").value();
    x.run(2000);
    x.broken_lines = {{leader, 2}, {leader, 3}};
    x.run(3000);
    x.nodes[leader].paused_until_ms = x.now_ms + pause_ms;
    x.run(3000);
    CAF_REQUIRE(x.call(4, {"set", "k", "new"}).reply.has_value());
    x.run(1100);
    CAF_CHECK_NOT_EQUAL(x.stale_get(leader), "old");
  }
}

CAF_TEST(a follower learns of a commit together with its client) {
  cluster x{led_from_the_east(1)};
  x.step_ms = 1;
  for (const auto* value : {"1", "2", "3", "4", "5"}) {
    x.call(4, {"set", "k", value});
    CAF_CHECK_EQUAL(x.stale_get(4), value);
  }
}

CAF_TEST(the data centre with a majority leads and never waits for the other) {
  cluster x{shape_of("east:2,west:1", "", 8)};
  CAF_CHECK(x.leading_data_centres() == names{"east"});
  for (const auto& tag : x.tags())
    CAF_CHECK_LESS(x.call(0, {"set", tag, "v"}).elapsed_ms, round_trip_ms / 4);
}

CAF_TEST(leaders move down the list of data centres and return ) {
  cluster x{shape_of("east:2,west:2,north:1", "east,north", 8)};
  CAF_CHECK(x.leading_data_centres() == names{"east"});
  x.crash(0);
  x.run(10'000);
  CAF_CHECK(x.leading_data_centres() == names{"east"});
  x.crash(1);
  x.run(10'000);
  CAF_CHECK(x.leading_data_centres() == names{"north"});
  x.start(1);
  x.run(10'000);
  CAF_CHECK(x.leading_data_centres() == names{"east"});
}

CAF_TEST(a sick leader hands over and leads again only once it is fit) {
  using core::raft::planted_bug;
  for (auto bug : {planted_bug::none, planted_bug::ignore_fitness}) {
    cluster x{led_from_the_east(1), {round_trip_ms / 2}, bug};
    auto term = x.term();
    auto& node = x.nodes[x.leader_of("k").value()];
    node.rows_are_cached = x.is_prompt = false;
    node.helper_speed = 0;
    node.fitness = core::fitness::sick;
    auto is_served = x.call(4, {"incr", "k"}).reply.has_value();
    CAF_CHECK_EQUAL(is_served, bug == planted_bug::none);
    if (!is_served)
      continue;
    node.helper_speed = 100;
    node.fitness = core::fitness::on_probation;
    x.run(30'000);
    CAF_CHECK_EQUAL(x.term(), term + 1);
    node.fitness = core::fitness::fit;
    x.run(6000);
    CAF_CHECK(x.is_as_placed());
  }
}

CAF_TEST(nothing moves while all are sick unless the leader stops) {
  cluster x{led_from_the_east(1)};
  auto leader = x.leader_of("k").value();
  auto term = x.term();
  for (auto& node : x.nodes)
    node.fitness = core::fitness::sick;
  x.run(20'000);
  CAF_CHECK_EQUAL(x.term(), term);
  x.worker_of(leader, "k").host->replicas()->drain();
  x.run(2000);
  CAF_CHECK(x.leader_of("k").value() != leader);
}

CAF_TEST(only a leadership that was not handed over counts as lost) {
  cluster x{led_from_the_east(1)};
  auto first = x.leader_of("k").value();
  auto activity_of = [&x](node_index i) {
    return x.worker_of(i, "k").host->replicas()->take_activity();
  };
  activity_of(first);
  x.nodes[first].side = 1;
  x.run(5000);
  auto cut_off = activity_of(first);
  CAF_CHECK_EQUAL(cut_off.lost_leaderships, 1U);
  CAF_CHECK(cut_off.is_isolated);
  auto second = x.leader_of("k").value();
  activity_of(second);
  x.nodes[first].side = 0;
  x.run(10'000);
  CAF_REQUIRE(x.is_as_placed());
  auto deputy = activity_of(second);
  CAF_CHECK_EQUAL(deputy.lost_leaderships, 0U);
  CAF_CHECK(!deputy.is_isolated);
}

CAF_TEST(two data centres carry on within five seconds without the third) {
  cluster x{led_from_the_east(1)};
  test::cluster_faults faults{x, core::raft::planted_bug::none};
  int64_t writes = 0;
  for (const auto& [lost, via] : std::map<std::string, node_index>{
         {"east", 2}, {"north", 0}, {"west", 4}}) {
    CAF_CHECK_EQUAL(x.call(via, {"incr", "k"}).reply.value().number, ++writes);
    faults.fail_data_centre(lost, false);
    auto write = x.call(via, {"incr", "k"});
    CAF_CHECK_EQUAL(write.reply.value().number, ++writes);
    CAF_CHECK_LESS(write.elapsed_ms, 5000U);
    faults.heal();
    x.run(6000);
  }
}

CAF_TEST(requests are relayed while the line to the leader is broken) {
  cluster x{led_from_the_east(1)};
  auto leader = x.leader_of("k").value();
  auto term = x.term();
  size_t relayed = 0;
  x.on_frame = [&relayed](const core::host_frame& frame) {
    for (const auto& batch : frame.batches)
      relayed += batch.relay ? 1 : 0;
  };
  int64_t writes = 0;
  // One of these nodes has a replica, and the other has none.
  auto write_in_the_west = [&] {
    for (node_index via : {2, 3}) {
      auto written = x.call(via, {"incr", "k"}).reply.value();
      CAF_CHECK_EQUAL(written.number, ++writes);
      auto read = x.call(via, {"get", "k"}).reply.value();
      CAF_CHECK_EQUAL(read.text, std::to_string(writes));
    }
  };
  write_in_the_west();
  x.broken_lines = {{leader, 2}, {leader, 3}};
  for (uint64_t pause_ms : {0, 100, 3000, 30'000}) {
    x.run(pause_ms);
    write_in_the_west();
  }
  CAF_CHECK_GREATER(relayed, 0U);
  CAF_CHECK_EQUAL(x.term(), term);
  x.broken_lines.clear();
  x.run(2000);
  relayed = 0;
  write_in_the_west();
  CAF_CHECK_EQUAL(relayed, 0U);
}

CAF_TEST(a leader is elected although a sync outlasts the election timeout) {
  for (uint64_t sync_ms : {500, 3000}) {
    cluster x{led_from_the_east(1), {1}};
    auto term = x.term();
    auto leader = x.leader_of("k").value();
    x.crash(leader);
    // The nodes finish their syncs at different times.
    for (auto end_ms = x.now_ms + 8 * sync_ms; x.now_ms < end_ms; x.step())
      for (node_index i = 0; i < 5; ++i)
        x.nodes[i].is_sync_stalled
          = (x.now_ms + 100UL * i) % sync_ms >= x.step_ms;
    CAF_REQUIRE(x.leader_of("k").has_value());
    CAF_CHECK_LESS_OR_EQUAL(x.term(), term + 2);
  }
}

CAF_TEST(a node is not stranded while it reaches its leader through a relay) {
  cluster x{led_from_the_east(1)};
  x.broken_lines = {{x.leader_of("k").value(), 2}};
  x.run(2000);
  CAF_CHECK(x.call(2, {"incr", "k"}).reply.has_value());
  // No further request arrives.
  x.run(30'000);
  CAF_CHECK(x.worker_of(2, "k").host->router().stranded().empty());
}

CAF_TEST(a large value on a slow link causes no election and holds up nothing) {
  for (uint64_t mbit_per_s : {20, 4}) {
    cluster x{led_from_the_east(2), {40, mbit_per_s}};
    auto before = x.leader_reports();
    auto other = x.tags().at(1 - x.partition_of(test::large_values::key).index);
    test::large_values large{x};
    uint64_t slowest_ms = 0;
    auto await_large_value = [&] {
      while (!large.is_idle()) {
        auto small = x.call(0, {"incr", other});
        CAF_CHECK(small.reply.has_value());
        slowest_ms = std::max(slowest_ms, small.elapsed_ms);
      }
    };
    large.begin_write(4, 3'000'000);
    await_large_value();
    large.begin_read(4, false);
    await_large_value();
    CAF_CHECK_EQUAL(large.successes, 2U);
    CAF_CHECK_EQUAL(large.read_bytes, 3'000'000U);
    CAF_CHECK(!large.has_seen_damage);
    // One transfer takes 1.2 s even at the higher rate.
    CAF_CHECK_LESS(slowest_ms, 600U);
    for (const auto& [id, report] : x.leader_reports())
      CAF_CHECK_EQUAL(report.term, before[id].term);
  }
}

CAF_TEST(a turn takes one bulk batch and keeps the order of arrival) {
  std::vector<received_batch> queue(4);
  for (size_t i = 0; i < queue.size(); ++i)
    queue[i].batch.lane = static_cast<uint8_t>(i);
  queue[1].batch.is_bulk = queue[2].batch.is_bulk = true;
  turn_budget budget;
  budget.bulk_batches = 1;
  std::vector<received_batch> taken;
  take_runnable(queue, taken, budget, true);
  CAF_REQUIRE_EQUAL(taken.size(), 3U);
  CAF_CHECK_EQUAL(int{taken[1].batch.lane}, 1);
  CAF_CHECK_EQUAL(int{queue.at(0).batch.lane}, 2);
}

CAF_TEST(a split logs nothing in the other partitions) {
  cluster x{led_from_the_east(128)};
  auto before = x.leader_reports();
  CAF_REQUIRE_EQUAL(before.size(), 128U);
  CAF_REQUIRE(x.decide(core::begin_split{"default", 7}));
  x.run(8000);
  auto after = x.leader_reports();
  CAF_REQUIRE_EQUAL(x.newest().keyspaces().front().layout.added.size(), 1U);
  for (const auto& [id, report] : before)
    CAF_CHECK_EQUAL(after[id].applied > report.applied, id == 7);
}

} // namespace regions_test
