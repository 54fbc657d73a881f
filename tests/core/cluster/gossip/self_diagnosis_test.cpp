#define CAF_SUITE core.self_diagnosis

#include "covey/core/cluster/gossip/delay_meters.hpp"
#include "covey/core/cluster/gossip/self_diagnosis.hpp"

#include <caf/test/unit_test.hpp>

namespace self_diagnosis_test {

using namespace covey::core;

namespace {

/// One node of three, with the default settings.
struct observed_node {
  fitness run(uint64_t ms) {
    for (auto end_ms = now_ms + ms; now_ms < end_ms;) {
      now_ms += 50;
      condition = diagnosis.update(own, peers, now_ms);
      own.has_lost_leadership = own.was_isolated = false;
    }
    return condition.verdict.as_leader();
  }
  /// Returns how many whole seconds pass until the node is fit.
  uint64_t seconds_until_fit() {
    auto began_ms = now_ms;
    while (run(50) != fitness::fit)
      CAF_REQUIRE_LESS(now_ms - began_ms, 3'600'000U);
    return (now_ms - began_ms) / 1000;
  }

  self_diagnosis diagnosis{200};
  own_symptoms own;
  std::vector<work_delays> peers{{5, 1, 0}, {5, 1, 0}};
  member_condition condition;
  uint64_t now_ms = 1'000'000;
};

} // namespace

CAF_TEST(
  a node that is much slower than its peers is sick and names the cause) {
  for (auto [delays, cause] :
       {std::pair{work_delays{900, 0, 0}, sickness::disk},
        {{0, 900, 0}, sickness::network},
        {{900, 900, 900}, sickness::cpu}}) {
    observed_node x;
    x.own.delays = delays;
    CAF_CHECK(x.run(1500) == fitness::fit);
    CAF_CHECK(x.run(1000) == fitness::sick);
    CAF_CHECK(x.condition.verdict.sick == cause);
    CAF_CHECK(x.run(60'000) == fitness::sick);
    x.own.delays = {};
    CAF_CHECK(x.run(3000) == fitness::on_probation);
    CAF_CHECK_EQUAL(x.seconds_until_fit(), 29U);
  }
}

CAF_TEST(a short delay or one that most peers share is no sickness) {
  observed_node x;
  x.own.delays.disk_ms = 199;
  CAF_CHECK(x.run(10'000) == fitness::fit);
  x.own.delays.disk_ms = 3000;
  x.peers[0].disk_ms = 1000;
  CAF_CHECK(x.run(10'000) == fitness::fit);
  x.peers.clear();
  CAF_CHECK(x.run(10'000) == fitness::fit);
}

CAF_TEST(a hung disk needs no comparison) {
  observed_node x;
  x.peers.clear();
  x.own.has_hung_job = true;
  CAF_CHECK(x.run(2500) == fitness::sick);
  CAF_CHECK(x.condition.verdict.is_hung);
}

CAF_TEST(a pause of the process is no sickness) {
  observed_node x;
  x.run(1000);
  x.now_ms += 60'000;
  x.own = {{60'000, 0, 0}, true};
  CAF_CHECK(x.run(100) == fitness::fit);
  x.own = {};
  CAF_CHECK(x.run(5000) == fitness::fit);
}

CAF_TEST(each probation is longer until the node has been fit for long) {
  observed_node x;
  for (uint64_t seconds : {30, 60, 120, 240, 480, 480}) {
    x.own.has_lost_leadership = true;
    CAF_CHECK_EQUAL(x.seconds_until_fit(), seconds);
  }
  x.run(self_diagnosis::forgiveness_ms);
  x.own.has_lost_leadership = true;
  CAF_CHECK_EQUAL(x.seconds_until_fit(), 30U);
}

CAF_TEST(isolation extends a probation but does not begin one) {
  observed_node x;
  x.own.was_isolated = true;
  CAF_CHECK(x.run(50) == fitness::fit);
  x.own.has_lost_leadership = true;
  for (int flap = 0; flap < 20; ++flap) {
    CAF_CHECK(x.run(7000) == fitness::on_probation);
    x.own.was_isolated = true;
  }
  CAF_CHECK_EQUAL(x.seconds_until_fit(), 30U);
}

CAF_TEST(peers hear the highest recent delay and hear at once if it doubles) {
  observed_node x;
  x.run(1000);
  auto before = x.condition;
  x.own.delays.disk_ms = 500;
  x.run(50);
  CAF_CHECK(is_news(before, x.condition));
  before = x.condition;
  x.own.delays.disk_ms = 10;
  x.run(950);
  CAF_CHECK_EQUAL(x.condition.delays.disk_ms, 500U);
  x.run(1100);
  CAF_CHECK_EQUAL(x.condition.delays.disk_ms, 10U);
  CAF_CHECK(!is_news(before, x.condition));
}

CAF_TEST(the delay of a disk is its oldest job or its typical one) {
  job_meter meter;
  uint64_t now_ms = 1000;
  auto run_job = [&](uint64_t ms) {
    meter.begin(now_ms);
    meter.end(now_ms, now_ms + ms);
    now_ms += ms;
  };
  // Ten jobs that wait for one pause are a single sample.
  for (int i = 0; i < 10; ++i)
    meter.begin(now_ms);
  CAF_CHECK_EQUAL(meter.delay_ms(now_ms + 8000), 8000U);
  for (int i = 0; i < 10; ++i)
    meter.end(now_ms, now_ms + 8000);
  now_ms += 8000;
  CAF_CHECK_EQUAL(meter.delay_ms(now_ms), 0U);
  run_job(700);
  run_job(700);
  CAF_CHECK_EQUAL(meter.delay_ms(now_ms), 700U);
  CAF_CHECK_EQUAL(meter.delay_ms(now_ms + recent_delays::memory_ms), 0U);
  for (int i = 0; i < 3; ++i)
    run_job(2);
  CAF_CHECK_EQUAL(meter.delay_ms(now_ms), 2U);
}

CAF_TEST(only repeated lateness counts) {
  lateness_meter meter{50};
  uint64_t now_ms = 1000;
  meter.tick(now_ms);
  CAF_CHECK_EQUAL(meter.tick(now_ms += 20'000), 0U);
  uint64_t typical_ms = 0;
  for (int i = 0; i < 10; ++i)
    typical_ms = meter.tick(now_ms += 450);
  CAF_CHECK_EQUAL(typical_ms, 400U);
}

CAF_TEST(the delay of the network is that to the nearest majority) {
  CAF_CHECK_EQUAL(network_delay_ms({{1500}, {2}}, 3), 2U);
  CAF_CHECK_EQUAL(network_delay_ms({{1500}, {1400}}, 3), 1400U);
  CAF_CHECK_EQUAL(network_delay_ms({{250, true}, {280, true}}, 3), 0U);
  CAF_CHECK_EQUAL(network_delay_ms({{1}, {900, true}, {950, true}}, 5), 600U);
  CAF_CHECK_EQUAL(network_delay_ms({{1500}}, 5), 0U);
}

} // namespace self_diagnosis_test
