// What a partition costs its leader, and the splits and merges that follow.

#define CAF_SUITE core.load

#include "covey/core/linearizable/rows/head_scan.hpp"
#include "covey/core/linearizable/splits/stale_load.hpp"
#include "covey/core/linearizable/stale_reads.hpp"
#include "covey/tests/core/cluster/changes/keyspace_fixture.hpp"

namespace load_test {

using namespace covey::core;

namespace {

/// Requests, each with the microseconds that it takes in every 100 ms.
using workload = std::vector<std::pair<std::string, uint64_t>>;

/// The keys "b" and "a" have the slots 3300 and 15495.
struct timed_keyspace : test::keyspace_fixture {
  explicit timed_keyspace(bool is_ordered = false)
    : keyspace_fixture(is_ordered) {
    // WORK key microseconds: reads the key, or scans from it if that is
    // ordered.
    procedure work;
    work.name = "work";
    work.on_rows
      = [this](database& db, const argument_list& x, std::string& out) {
          if (db.context().split.is_ordered)
            scan_heads(db, {row_key::place(0, x[1]), row_key::place(1, {})},
                       false, [](auto, auto) {
                         return false;
                       });
          else
            db.find(x[1]);
          owner_of(x[1]).now_us += std::stoull(std::string{x[2]});
          append_bulk("", out);
        };
    procedures.add(std::move(work));
  }

  void allow_automatic_splits() {
    alter_keyspace change;
    change.name = "default";
    change.splits.what = splits_change::mode::automatic;
    decide(change);
  }
  /// The keys must be in the partition. Its chores run only when they are due.
  split_report run_for(uint64_t seconds, const workload& load,
                       uint32_t partition = 0) {
    auto& side = sides.at(partition);
    side.options.procedures = &procedures;
    for (uint64_t i = 0; i < 10 * seconds; ++i) {
      auto end_us = side.now_us + 100'000;
      for (const auto& [key, us] : load)
        call({"work", key, std::to_string(us)});
      side.now_us = end_us;
      side.finish_chores();
    }
    return side.leader->report_splits();
  }
  split_decision judge(const split_report& x, const worker_loads& workers) {
    return automatic_split(now, ks(), 0, x, workers);
  }

  procedure_table procedures = redis_data_procedures();
};

struct ordered_timed_keyspace : timed_keyspace {
  ordered_timed_keyspace() : timed_keyspace(true) {
    allow_automatic_splits();
  }
};

bool mentions(const split_decision& x, std::string_view text) {
  return !x.split && x.obstacle.find(text) != std::string::npos;
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(load_tests, timed_keyspace)

CAF_TEST(a leader reports its cost in a keyspace without splits) {
  auto& side = sides.at(0);
  side.context.split = {};
  auto report = run_for(20, {{"a", 30'000}});
  CAF_CHECK(!report.load.advice && !report.load.hot_key);
  CAF_CHECK_EQUAL(report.cost_us, 300'000U);
  CAF_CHECK_EQUAL(run_for(2, {}).cost_us, 180'000U);
  CAF_CHECK_EQUAL(run_for(3, {}).cost_us, 0U);
  side.now_us += 60'000'000;
  CAF_CHECK(!side.leader->has_chores(side.context.now_ms, true));
}

CAF_TEST(a split resets the cost) {
  CAF_CHECK_EQUAL(run_for(4, {{"a", 1000}}).cost_us, 10'000U);
  split_at(8192);
  CAF_CHECK_EQUAL(sides.at(0).leader->report_splits().cost_us, 0U);
}

CAF_TEST(backups and restores and copies cost nothing) {
  auto& side = sides.at(0);
  auto whole = partition_around(ks(), 0);
  run_on(whole, pin_request{9});
  side.us_per_look = 1000;
  page_request page;
  page.snapshot = 9;
  run_on(whole, page);
  run_on(whole, range_request{page});
  run_on(whole, restore_request{"a", pack_string("1"), 0, false, {}});
  decide(begin_split{"default"});
  CAF_CHECK(!drive());
  side.us_per_look = 0;
  CAF_CHECK_EQUAL(run_for(1, {}).cost_us, 0U);
  side.us_per_look = 1000;
  run_on(whole, page_request{});
  side.us_per_look = 0;
  CAF_CHECK_GREATER(run_for(2, {}).cost_us, 0U);
}

CAF_TEST(half a worker for ten seconds splits where the time is halved) {
  allow_automatic_splits();
  // The slot of "c" is 7365, and that of "d" is 11298.
  workload load(50, {"b", 20});
  load.insert(load.end(), {{"c", 100}, {"d", 26'000}, {"a", 26'000}});
  CAF_CHECK(!judge(run_for(9, load), {2}).split);
  auto report = run_for(2, load);
  CAF_CHECK(judge(report, {2}).split.value_or(begin_split{}).slot == 15495U);
  CAF_CHECK(!judge(run_for(1, {}), {2}).split);
  CAF_CHECK(!run_for(5, {}).load.advice);
}

CAF_TEST(a partition that is splitting gives no advice for its old range) {
  allow_automatic_splits();
  workload load{{"b", 30'000}, {"a", 30'000}};
  CAF_CHECK(run_for(12, load).load.advice.slot != 0);
  decide(begin_split{"default"});
  call({"work", "a", "1"});
  CAF_CHECK(!sides.at(0).leader->report_splits().load.advice);
  CAF_CHECK(!run_for(12, load).load.advice);
}

CAF_TEST(a cheaper partition splits if its worker has little time to spare) {
  allow_automatic_splits();
  auto report = run_for(12, {{"b", 10'000}, {"a", 10'000}});
  CAF_CHECK(!judge(report, {2, 0.7}).split);
  CAF_CHECK(judge(report, {2, 0.9}).split.has_value());
  CAF_CHECK(!judge(report, {1, 0.9, 0}).split);
  CAF_CHECK(!judge(run_for(22, {{"b", 4000}, {"a", 4000}}), {2, 1}).split);
}

CAF_TEST(partitions outnumber the workers only if one is idle enough) {
  allow_automatic_splits();
  auto report = run_for(12, {{"b", 30'000}, {"a", 30'000}});
  CAF_CHECK(judge(report, {1, 1, 0.4}).split.has_value());
  CAF_CHECK(mentions(judge(report, {1, 1, 0.6}), "no worker is free"));
  CAF_CHECK(!judge(report, {1, 1, 0.4, false}).split);
}

CAF_TEST(stale reads split a partition and keep it from merging) {
  allow_automatic_splits();
  auto& side = sides.at(0);
  side.options.procedures = &procedures;
  run_for(1, {{"a", 1}});
  stale_executor reader{side.options};
  stale_load follower;
  int notices = 0;
  for (int tick = 0; tick < 240; ++tick) {
    auto end_us = side.now_us + 50'000;
    for (const auto* key : {"a", "b"})
      reader.run(side.stored,
                 side.batch_of(command_list{
                   command_mode::pipeline, {}, {{"work", key, "15000"}}}),
                 side.context, {});
    side.now_us = end_us;
    follower.note_reads(reader.load());
    notices += follower.tick() ? 1 : 0;
  }
  CAF_CHECK_EQUAL(notices, 2);
  auto report_of = [](const stale_load& x) {
    split_report result;
    result.advises_merge = true;
    x.amend(result);
    return result;
  };
  CAF_CHECK(judge(report_of(follower), {2}).split.has_value());
  follower.delay_merge(3000);
  CAF_CHECK(!report_of(follower).advises_merge);
  while (follower.affects_report())
    CAF_CHECK(!follower.tick());
  CAF_CHECK(report_of(follower).advises_merge);
  CAF_CHECK(!judge(report_of(follower), {2}).split);
}

CAF_TEST(a hot slot is the obstacle and its key is named) {
  allow_automatic_splits();
  auto report = run_for(12, {{"b", 5000}, {"{a}1", 10'000}, {"{a}2", 50'000}});
  CAF_CHECK(mentions(judge(report, {2}), "slot 15495"));
  CAF_CHECK(mentions(judge(report, {2}), "{a}2"));
  now.access.users.emplace_back();
  CAF_CHECK(!mentions(judge(report, {2}), "{a}2"));
}

CAF_TEST(a partition with few expensive requests does not merge) {
  allow_automatic_splits();
  split_at(8192);
  sides.at(1).options.procedures = &procedures;
  auto advises = [this](uint64_t us) {
    do_chores(1);
    call({"work", "a", std::to_string(us)});
    pass(sides.at(1).options.merge_idle_ms);
    do_chores(1);
    return sides.at(1).leader->report_splits().advises_merge;
  };
  CAF_CHECK(advises(1000));
  CAF_CHECK(!advises(3'000'000));
}

CAF_TEST(partitions grow larger as the keyspace nears its limit) {
  allow_automatic_splits();
  auto judge_size = [this](size_t partitions, uint64_t gigabytes) {
    auto& added = now.keyspaces.at(0).layout.added;
    while (added.size() + 1 < partitions) {
      auto id = static_cast<uint32_t>(added.size() + 1);
      added.push_back({id, 100 + id});
    }
    split_report report;
    report.advice.slot = 10;
    report.measured_bytes = gigabytes << 30;
    return judge(report, {});
  };
  CAF_CHECK(judge_size(575, 1).split.has_value());
  CAF_CHECK(!judge_size(576, 1).split);
  CAF_CHECK(judge_size(576, 2).split.has_value());
  CAF_CHECK(judge_size(max_partitions - 1, 128).split.has_value());
  CAF_CHECK(mentions(judge_size(max_partitions, 256), "maximum of 1024"));
}

CAF_TEST(a split or merge reports that it waits for a transaction) {
  split_at(8192);
  auto awaits_locks = [this] {
    sides.at(1).finish_chores();
    return sides.at(1).leader->report_splits().awaits_locks;
  };
  auto check_waits = [&](const epoch_change& change) {
    auto running
      = begin({{}, {test::add_step("b", 1), test::add_step("a", 1)}});
    run_steps(2);
    decide(change);
    CAF_CHECK(!awaits_locks());
    CAF_CHECK(!drive());
    CAF_CHECK(awaits_locks());
    return running;
  };
  auto running = check_waits(begin_merge{"default", 1});
  decide(end_split{"default", now.id.number});
  CAF_CHECK(!awaits_locks());
  pass(1000);
  result_of(running);
  result_of(check_waits(begin_split{"default", 1}));
  CAF_CHECK(drive().has_value());
  CAF_CHECK(!awaits_locks());
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST_FIXTURE_SCOPE(ordered_load_tests, ordered_timed_keyspace)

CAF_TEST(scans split a partition between the prefixes of two tables) {
  auto boundary_for = [this](uint64_t quiet_us) {
    workload load{{"{t1-items-x}", quiet_us}};
    for (auto c = 'a'; c < 'i'; ++c)
      load.emplace_back(std::string{"{t2-items-"} + c + '}', 8000);
    return run_for(21, load).load.advice.key;
  };
  CAF_CHECK_EQUAL(boundary_for(16'000), boundary_after("{t2"));
  // This table has too little of the load for a partition of its own.
  auto boundary = boundary_for(1000);
  CAF_CHECK(boundary > "{t2-items-d" && boundary < "{t2-items-g");
}

CAF_TEST(the keys of one tag are one hot key) {
  auto report = run_for(12, {{"{t}a", 30'000}, {"{t}b", 30'000}});
  CAF_CHECK(report.load.hot_key == "{t}");
  CAF_CHECK(mentions(judge(report, {2}), "'{t}'"));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace load_test
