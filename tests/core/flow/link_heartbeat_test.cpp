#define CAF_SUITE core.link_heartbeat

#include "covey/core/flow/idle_connection.hpp"
#include "covey/core/flow/link_heartbeat.hpp"

#include <caf/test/unit_test.hpp>

namespace link_heartbeat_test {

using namespace covey::core;
using action = link_heartbeat::action;

namespace {

struct fixture {
  fixture() {
    heartbeat.start(now_ms);
    heartbeat.heard(now_ms);
  }

  /// Ticks every 50 ms if a tick is due. Returns false at a timeout.
  bool run(uint64_t ms) {
    for (auto end = now_ms + ms; now_ms < end;) {
      now_ms += 50;
      if (now_ms < heartbeat.due_ms(idle_ms))
        continue;
      ++ticks;
      auto next = heartbeat.tick(now_ms, idle_ms);
      if (next == action::time_out)
        return false;
      pings += next == action::ping ? 1 : 0;
      if (next == action::ping && peer_responds)
        heartbeat.heard(now_ms);
    }
    return true;
  }

  link_heartbeat heartbeat{500, 3'000};
  uint64_t now_ms = 10'000;
  uint64_t idle_ms = 5'000;
  bool peer_responds = true;
  int ticks = 0;
  int pings = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(link_heartbeat_tests, fixture)

CAF_TEST(an idle link needs one tick for each ping and never times out) {
  CAF_CHECK(run(60'000));
  CAF_CHECK_EQUAL(pings, 12);
  CAF_CHECK_EQUAL(ticks, 12);
}

CAF_TEST(a request on an idle link finds a frozen peer within the timeout) {
  CAF_REQUIRE(run(4'000));
  peer_responds = false;
  heartbeat.note_use();
  CAF_CHECK(run(2'500));
  CAF_CHECK(!run(500));
}

CAF_TEST(with the short interval the timeout counts from the last message) {
  idle_ms = 500;
  CAF_REQUIRE(run(2'000));
  peer_responds = false;
  CAF_CHECK(run(3'000));
  CAF_CHECK(!run(50));
}

CAF_TEST(a pause of this process restarts the timeout) {
  peer_responds = false;
  CAF_REQUIRE(run(6'000));
  now_ms += 10'000;
  CAF_CHECK(run(3'000));
  CAF_CHECK(!run(100));
}

CAF_TEST(a slow answer makes an idle link ping again soon) {
  link_heartbeat x{500, 3'000};
  x.start(0);
  x.heard(20);
  x.note_round_trip(20, 1);
  CAF_CHECK_EQUAL(x.due_ms(30'000), 30'000U);
  x.note_round_trip(700, 1);
  CAF_CHECK_EQUAL(x.due_ms(30'000), 500U);
}

CAF_TEST(only large clusters change the configured intervals) {
  CAF_CHECK_EQUAL(idle_ping_ms(500, 4), 500U);
  CAF_CHECK_EQUAL(idle_ping_ms(500, 20), 2'500U);
  CAF_CHECK_EQUAL(idle_ping_ms(500, 166), max_idle_ping_ms);
  CAF_CHECK_EQUAL(idle_ping_ms(500, 1'000), 30'000U);
  CAF_CHECK_EQUAL(idle_ping_ms(8'000, 166), 8'000U);
  CAF_CHECK_EQUAL(max_redial_ms(2'000, 40), 2'000U);
  CAF_CHECK_EQUAL(max_redial_ms(2'000, 1'000), 50'000U);
}

CAF_TEST(a connection may be silent for three pings of its link) {
  using counts = std::pair<int, int>;
  auto heartbeats_and_excuses = [](uint64_t peers, bool has_link, int seconds) {
    idle_connection x;
    if (has_link)
      x.note_link_input();
    counts result;
    for (int i = 0; i < seconds; ++i) {
      auto verdict = x.tick(peers);
      result.first += verdict.sends_heartbeat ? 1 : 0;
      result.second += verdict.excuses_silence ? 1 : 0;
    }
    return result;
  };
  CAF_CHECK_EQUAL(heartbeats_and_excuses(166, true, 40), counts(5, 0));
  CAF_CHECK_EQUAL(heartbeats_and_excuses(1'000, false, 40), counts(5, 0));
  CAF_CHECK_EQUAL(heartbeats_and_excuses(1'000, true, 40), counts(0, 40));
  CAF_CHECK_EQUAL(heartbeats_and_excuses(1'000, true, 200).second, 90 - 15);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace link_heartbeat_test
