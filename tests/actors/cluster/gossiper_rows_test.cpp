// What members tell of themselves by gossip, and what is made of it.

#define CAF_SUITE actors.gossiper_rows

#include "covey/tests/actors/cluster/gossiper_fixture.hpp"

#include <spdlog/sinks/ostream_sink.h>

#include <algorithm>
#include <sstream>

namespace gossiper_rows_test {

using namespace covey;
using covey::test::gossiping::fixture;

CAF_TEST_FIXTURE_SCOPE(gossiper_rows_tests, fixture)

CAF_TEST(what a member has written is remembered until its next run is met) {
  std::vector<uint64_t> noted;
  node->hooks.on_written_met
    = [&](const core::uuid&, uint64_t, uint64_t written) {
        noted.push_back(written);
      };
  uint64_t version = 0;
  auto say = [&](uint64_t run, uint64_t written) {
    core::gossip_message in;
    in.rows.emplace_back();
    in.rows[0].id = view->at(0).id;
    in.rows[0].run = run;
    in.rows[0].version = ++version;
    in.rows[0].written = written;
    give(0, frame_kind::gossip, covey::serialize(in));
    live_ms(20'000, {});
    return node->cluster.peers[0].written.load();
  };
  connect(0);
  CAF_CHECK_EQUAL(say(1'600'000'001, 100), 100u);
  CAF_CHECK_EQUAL(say(1'600'000'001, 200), 200u);
  // The notes of others are writes, too.
  CAF_CHECK_EQUAL(say(1'600'000'001, 202), 202u);
  CAF_CHECK(noted == (std::vector<uint64_t>{100, 200}));
  // An old copy, heard of through others.
  CAF_CHECK_EQUAL(say(1'600'000'002, 50), 202u);
  node->cluster.peers[0].run = 1'600'000'002;
  CAF_CHECK_EQUAL(say(1'600'000'002, 51), 51u);
}

CAF_TEST(the age of the oldest unflushed commit and other news of us travel) {
  connect(0);
  node->disk.unflushed_since_us[0] = now_us;
  node->worker.counters.inflight = 12;
  live_ms(6000, {0});
  give(0, frame_kind::hints_owed, owed(true));
  n1.frames.clear();
  live_ms(1000, {});
  auto found = false;
  for (const auto& frame : n1.frames) {
    if (frame.kind != frame_kind::gossip)
      continue;
    auto message = parse_gossip(frame.message);
    CAF_REQUIRE(message.has_value());
    for (const auto& row : message->rows)
      if (row.id == node->me().id) {
        found = true;
        CAF_CHECK(row.unflushed_ms >= 5000 && row.unflushed_ms <= 7000);
        CAF_CHECK_EQUAL(row.load, 12u);
        CAF_CHECK(row.catching_up);
      }
  }
  CAF_CHECK(found);
  CAF_CHECK(coordinator_saw.views.back()->stalled(1));
}

CAF_TEST(a node says when it has forgotten who was removed) {
  auto settled = [this] {
    return coordinator_saw.views.back()->moving(1).settled;
  };
  node->cluster.moves.adopted[0] = 1;
  live_ms(50, {});
  CAF_CHECK_EQUAL(settled(), 0u);
  node->disk.oldest_hint_ms[0] = 1;
  live_ms(50, {});
  CAF_CHECK_EQUAL(settled(), 1u);
  node->disk.hints[0].rows = 1;
  auto next = next_view([](core::epoch& e) {
    e.members[0].state = core::member_state::removed;
    e.members.push_back(make_member("n4"));
  });
  node->replace_view(next);
  tell(aut, view_atom::value, next);
  node->cluster.moves.adopted[0] = 2;
  live_ms(70'000, {});
  // Somebody else is owed what it keeps.
  CAF_CHECK_EQUAL(settled(), 1u);
  node->disk.hints[0].rows = 0;
  live_ms(50, {});
  CAF_CHECK_EQUAL(settled(), 2u);
  node->cluster.moves.adopted[0] = 3;
  live_ms(50'000, {});
  CAF_CHECK_EQUAL(settled(), 2u);
  live_ms(11'000, {});
  CAF_CHECK_EQUAL(settled(), 3u);
}

CAF_TEST(a clock that most others contradict is told and not gone by) {
  constexpr int64_t hour_us = 3'600'000'000;
  int64_t ahead_us = 0;
  node->machine_us = [&] {
    return now_us + static_cast<uint64_t>(ahead_us);
  };
  std::ostringstream told;
  node->log = std::make_shared<spdlog::logger>(
    "test", std::make_shared<spdlog::sinks::ostream_sink_mt>(told));
  for (core::member_index m : {0, 2})
    node->cluster.clocks.measured(m, {0, 0});
  live_ms(50, {});
  CAF_CHECK(told.str().empty());
  // At once, not with the next tick.
  ahead_us = hour_us;
  CAF_CHECK_EQUAL(node->date_us(), now_us);
  CAF_CHECK_EQUAL(node->expired_us(), now_us);
  live_ms(100, {});
  CAF_CHECK(!node->cluster.clocks.agree());
  auto line = told.str();
  CAF_CHECK(line.find("3600 s ahead of the other") != std::string::npos);
  CAF_CHECK_EQUAL(std::count(line.begin(), line.end(), '\n'), 1);
  ahead_us = 5;
  live_ms(100, {});
  CAF_CHECK(node->cluster.clocks.agree());
  CAF_CHECK_EQUAL(node->date_us(), now_us + 5);
  CAF_CHECK(told.str().find("is back in sync") != std::string::npos);
  node->cluster.clocks.measured(2, {-hour_us, -hour_us});
  live_ms(100, {});
  CAF_CHECK(told.str().find("of n3 is 3600 s behind") != std::string::npos);
  CAF_CHECK_EQUAL(node->date_us(), now_us + 5);
}

CAF_TEST(
  a member and its replacement are logged with IDs until one is removed) {
  std::ostringstream log;
  node->log = std::make_shared<spdlog::logger>(
    "test", std::make_shared<spdlog::sinks::ostream_sink_mt>(log));
  auto logged = [&log](const std::string& text) {
    return log.str().find(text) != std::string::npos;
  };
  auto adopt = [this](const std::function<void(core::epoch&)>& change) {
    node->replace_view(next_view(change));
    tell(aut, view_atom::value, view);
  };
  connect(0);
  connect(2);
  live_ms(2000, {0, 2});
  adopt([](core::epoch& e) {
    auto fresh = e.members[2];
    fresh.id = {0xfcf40770'00000000, 1};
    fresh.state = core::member_state::joining;
    e.members[2].state = core::member_state::leaving;
    auto& change = e.changes.emplace_back();
    change.kind = core::change_kind::replace;
    change.member = fresh.id;
    change.other = e.members[2].id;
    e.members.push_back(fresh);
  });
  live_ms(10'000, {0});
  auto old_id = core::to_string(view->at(2).id).substr(0, 8);
  CAF_CHECK(logged("n3 (ID " + old_id + ") is suspect"));
  CAF_CHECK(logged("n3 (ID fcf40770) is suspect"));
  CAF_CHECK(!logged("n2 (ID"));
  log.str({});
  adopt([](core::epoch& e) {
    e.members[2].state = core::member_state::removed;
    e.members[3].state = core::member_state::up;
    e.changes.clear();
  });
  live_ms(1000, {0});
  CAF_CHECK(seen(2) != core::health::suspect);
  CAF_CHECK_EQUAL(log.str(), "");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace gossiper_rows_test
