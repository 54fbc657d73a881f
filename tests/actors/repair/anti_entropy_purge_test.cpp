// From comparisons and hints to watermarks, on two of three nodes.

#define CAF_SUITE actors.anti_entropy_purge

#include "covey/core/leaderless/repair/hint_report.hpp"
#include "covey/tests/actors/repair/exchange_fixture.hpp"

namespace anti_entropy_purge_test {

using namespace covey;

namespace {

constexpr uint64_t margin_ms = 2'000;

struct fixture : test::exchange_fixture {
  fixture() {
    config.interval_ms = 1'000;
    config.purge_margin_ms = margin_ms;
  }
  /// Time passes, and every member says that it keeps no hints, but for those
  /// that say what `said_ms` has.
  void run_told(uint64_t ms) {
    auto liveness = std::make_shared<core::liveness_view>();
    liveness->members.resize(3);
    for (auto& x : liveness->members) {
      x.state = core::health::up;
      x.moving.adopted = view->id().number;
    }
    for (auto& n : nodes) {
      n.context->cluster.moves.adopted[0] = view->id().number;
      tell(n.aut, liveness_atom::value, liveness_ptr{liveness});
    }
    for (uint64_t passed = 0; passed < ms; passed += 200) {
      for (auto& n : nodes)
        for (core::member_index m = 0; m < 3; ++m)
          n.context->cluster.peers[m].carriers_ms
            = said_ms.count(m) > 0 ? said_ms[m] : now_us / 1000 + set_ms;
      run_ms(200);
    }
  }
  /// Time passes as in `run_told`, with a new epoch every second.
  void run_epochs(int seconds,
                  const std::function<void(core::epoch&)>& change) {
    for (int i = 0; i < seconds; ++i) {
      next_view(change);
      for (auto& n : nodes) {
        n.context->replace_view(view);
        tell(n.aut, view_atom::value, view);
      }
      run_told(1'000);
    }
  }
  /// Only the first two have slots of their own together.
  bool is_theirs(const slot_watermark& x) const {
    const auto& ks = keyspace("pair");
    auto list = ks.at(x.slot);
    return x.group == ks.group && list.is_home(0) && list.is_home(1);
  }

  /// All members' clocks, as two nodes have measured them.
  void measure(std::array<int64_t, 3> ahead_ms) {
    for (auto& n : nodes) {
      for (core::member_index m = 0; m < 3; ++m)
        n.context->cluster.clocks.measured(
          m, {ahead_ms[m] * 1000, ahead_ms[m] * 1000});
      n.context->cluster.clocks.judge({0, 1, 2}, n.context->machine_ahead_us());
    }
  }

  std::map<core::member_index, uint64_t> said_ms;
  /// The machines' clocks were set by so much since the nodes began.
  uint64_t set_ms = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(anti_entropy_purge_tests, fixture)

CAF_TEST(slots whose owners are all equal get a watermark and no others) {
  auto began_ms = now_us / 1000;
  start();
  // Less than two margins.
  run_told(2 * margin_ms - 200);
  CAF_CHECK(nodes[0].shard->watermarks.empty());
  run_told(26'000);
  for (const auto& n : nodes) {
    CAF_REQUIRE(!n.shard->watermarks.empty());
    for (const auto& x : n.shard->watermarks) {
      CAF_REQUIRE(is_theirs(x));
      CAF_REQUIRE(x.watermark_ms >= began_ms - 2 * margin_ms);
      CAF_REQUIRE(x.watermark_ms < now_us / 1000 - 4 * margin_ms);
    }
  }
}

CAF_TEST(a hint anywhere holds up all watermarks until it is gone) {
  said_ms[2] = now_us / 1000;
  start();
  run_told(60'000);
  CAF_CHECK(nodes[0].shard->watermarks.empty());
  said_ms.clear();
  run_told(30'000);
  CAF_CHECK(!nodes[0].shard->watermarks.empty());
}

CAF_TEST(while a clock is off nothing is proven and then for the right dates) {
  constexpr int64_t hour_ms = 3'600'000;
  set_ms = hour_ms;
  for (auto& n : nodes)
    n.context->machine_us = [this] {
      return now_us + set_ms * 1000;
    };
  measure({hour_ms, hour_ms, 0});
  start();
  run_told(60'000);
  CAF_CHECK(nodes[0].shard->watermarks.empty());
  auto date_ms = now_us / 1000 + set_ms;
  measure({hour_ms, hour_ms, hour_ms});
  run_told(60'000);
  CAF_REQUIRE(!nodes[0].shard->watermarks.empty());
  for (const auto& x : nodes[0].shard->watermarks)
    CAF_REQUIRE_GREATER(x.watermark_ms, date_ms - 3 * margin_ms);
}

CAF_TEST(a member that was never heard holds up all watermarks) {
  said_ms[2] = 0;
  start();
  run_told(60'000);
  CAF_CHECK(nodes[0].shard->watermarks.empty());
}

CAF_TEST(owners that are not compared
         and those with a lost disk prove nothing) {
  // Repair cannot resolve a doubt that waits for a later epoch.
  nodes[0].context->disk.doubt.require_epoch(UINT64_MAX);
  nodes[0].context->disk.doubt.resume(nodes[0].context->wall_us());
  start();
  run_told(40'000);
  CAF_CHECK(nodes[0].shard->watermarks.empty());
  CAF_CHECK(!nodes[1].shard->watermarks.empty());
  nodes[0].context->disk.doubt.resolve();
  disconnect();
  run_told(40'000);
  CAF_CHECK(nodes[0].shard->watermarks.empty());
}

CAF_TEST(
  of two owners that are equal the one purges what the other has purged) {
  config.purge_margin_ms = 0;
  for (int i = 0; i < 9; ++i)
    nodes[0].records.put("a" + std::to_string(i), fresh(1));
  nodes[0].records.remove("a0", fresh(1));
  nodes[1].records = nodes[0].records;
  nodes[1].records.rows.erase("a0");
  auto slot = core::slot_of("a0", false);
  nodes[1].records.watermarks[slot] = 1'000;
  start();
  run_ms(3 * config.interval_ms);
  CAF_CHECK_EQUAL(nodes[0].records_over_link, 0u);
  CAF_CHECK_EQUAL(nodes[1].records.rows.count("a0"), 0u);
  for (const auto& n : nodes) {
    CAF_REQUIRE(!n.shard->watermarks.empty());
    CAF_CHECK_EQUAL(n.shard->watermarks[0].slot, slot);
    CAF_CHECK_EQUAL(n.shard->watermarks[0].watermark_ms, 1'000u);
  }
}

CAF_TEST(epochs that move no slot do not restart proofs) {
  start();
  run_epochs(30, [](core::epoch& x) {
    ++x.keyspaces.front().emptied_us;
  });
  CAF_REQUIRE(!nodes[0].shard->watermarks.empty());
  for (const auto& x : nodes[0].shard->watermarks)
    CAF_REQUIRE(is_theirs(x));
}

CAF_TEST(skipped epochs restart proofs) {
  start();
  run_epochs(30, [](core::epoch& x) {
    ++x.id.number;
  });
  CAF_CHECK(nodes[0].shard->watermarks.empty());
}

CAF_TEST(epochs restart the proofs of the slots that they move) {
  auto first = view;
  start();
  run_epochs(31, [](core::epoch& x) {
    x.members[2].weight = x.members[2].weight == 1 ? 2 : 1;
  });
  CAF_REQUIRE(!nodes[0].shard->watermarks.empty());
  for (const auto& x : nodes[0].shard->watermarks)
    CAF_REQUIRE(core::same_homes(first->find_keyspace("pair")->at(x.slot),
                                 keyspace("pair").at(x.slot)));
}

CAF_TEST(a reported hint holds up its own slot only) {
  uint16_t hinted = 0;
  while (!is_theirs({keyspace("pair").group, hinted, 0}))
    ++hinted;
  said_ms[1] = now_us / 1000;
  auto& holder = *nodes[1].context;
  holder.cluster.moves.left_over_since_ms = 0;
  holder.disk.oldest_hint_ms[0] = said_ms[1];
  start();
  for (int i = 0; i < 30; ++i) {
    core::hint_report report{now_us / 1000, {}};
    report.slots.insert(hinted);
    holder.disk.hint_reports[0] = std::make_shared<core::hint_report>(report);
    run_told(1'000);
  }
  for (const auto& n : nodes) {
    CAF_REQUIRE(!n.shard->watermarks.empty());
    for (const auto& x : n.shard->watermarks)
      CAF_REQUIRE(x.slot != hinted);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace anti_entropy_purge_test
