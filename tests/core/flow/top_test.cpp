// Sampling requests, and summing the samples for `covey top`.

#define CAF_SUITE core.top

#include "covey/core/flow/load_history.hpp"
#include "covey/core/flow/request_sample.hpp"
#include "covey/core/flow/top_window.hpp"
#include "covey/core/linearizable/call_timer.hpp"

#include <caf/test/unit_test.hpp>

#include <cmath>
#include <string>
#include <vector>

namespace top_test {

using namespace covey::core;

namespace {

bool is_near(double x, double expected, double tolerance) {
  return std::abs(x - expected) <= expected * tolerance;
}

struct fixture {
  /// One request, `step_us` after the last.
  void request(const std::vector<std::string>& keys, uint64_t execution_us = 1,
               request_labels labels = {}) {
    now_us += step_us;
    request_cost cost{execution_us + 100, execution_us * 1000, false};
    auto weight = sampler.weigh(cost.execution_ns, now_us);
    if (weight == 0)
      return;
    ++sample_count;
    accessed_keys accessed;
    accessed.expect(keys.size(), now_us);
    for (const auto& key : keys)
      accessed.add(key);
    labels.keyspace = "shop";
    append_sample(labels, accessed, cost, weight, samples);
  }
  std::vector<top_row> ranked(top_group group,
                              top_order order = &top_figures::requests) {
    window.add(std::exchange(samples, {}), now_us / 1000);
    return window.sum().ranked(group, order, 25);
  }

  request_sampler sampler;
  top_window window;
  std::string samples;
  size_t sample_count = 0;
  uint64_t now_us = 1'000'000'000;
  uint64_t step_us = 10;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(top_tests, fixture)

CAF_TEST(few requests are counted exactly) {
  for (int i = 0; i < 20; ++i)
    request({"a"}, 30);
  auto row = ranked(top_group::keys).at(0);
  CAF_CHECK_EQUAL(row.label.name, "a");
  CAF_CHECK_EQUAL(row.figures.requests, 20.0);
  CAF_CHECK_EQUAL(row.figures.execution_us, 600.0);
  CAF_CHECK_EQUAL(row.figures.waiting_us, 2000.0);
}

CAF_TEST(a periodic pattern of many requests needs few samples) {
  for (int i = 0; i < 1'000'000; ++i)
    request({i % 4 == 0 ? "hot" : std::to_string(i)});
  CAF_CHECK_LESS(sample_count, 3'000u);
  auto keys = ranked(top_group::keys);
  CAF_CHECK_EQUAL(keys.at(0).label.name, "hot");
  CAF_CHECK(is_near(keys.at(0).figures.requests, 250'000, 0.15));
  // A key that was sampled by chance does not look busy.
  CAF_CHECK_LESS(keys.at(1).figures.requests, 20.0);
  CAF_CHECK(
    is_near(ranked(top_group::users).at(0).figures.requests, 1e6, 0.01));
  CAF_REQUIRE_EQUAL(window.hot_keys().size(), 1u);
  CAF_CHECK(is_near(window.hot_keys()[0].share, 0.25, 0.15));
}

CAF_TEST(one slow request among many ranks first by execution time) {
  for (int i = 0; i < 200'000; ++i)
    request({std::to_string(i % 10)}, i == 150'000 ? 500'000 : 1,
            {"redis", i == 150'000 ? "slow" : "quick"});
  auto user = ranked(top_group::users, &top_figures::execution_us).at(0);
  CAF_CHECK_EQUAL(user.label.name, "slow");
  CAF_CHECK_EQUAL(user.figures.requests, 1.0);
}

CAF_TEST(the estimates for requests of different sizes are unbiased) {
  for (int i = 0; i < 300'000; ++i)
    request({i % 10 == 0 ? "large" : "small"}, i % 10 == 0 ? 70 : 1);
  auto keys = ranked(top_group::keys);
  CAF_CHECK(is_near(keys.at(0).figures.requests, 270'000, 0.15));
  CAF_CHECK(is_near(keys.at(1).figures.requests, 30'000, 0.15));
}

CAF_TEST(after a pause every request is sampled again) {
  for (int i = 0; i < 100'000; ++i)
    request({"early"});
  now_us += 3'600'000'000;
  sample_count = 0;
  for (int i = 0; i < 10; ++i)
    request({"late"});
  CAF_CHECK_EQUAL(sample_count, 10u);
}

CAF_TEST(a hot key is found at any position of a command with many keys) {
  for (int i = 0; i < 1'000; ++i) {
    std::vector<std::string> keys;
    for (int k = 0; k < 64; ++k)
      keys.push_back(k == 62 ? "hot" : std::to_string(i * 64 + k));
    request(keys);
  }
  auto key = ranked(top_group::keys).at(0);
  CAF_CHECK_EQUAL(key.label.name, "hot");
  CAF_CHECK(is_near(key.figures.requests, 1'000, 0.3));
}

CAF_TEST(long keys are cut and stay distinct) {
  request({std::string(1000, 'k') + "a"});
  request({std::string(1000, 'k') + "b"});
  auto keys = ranked(top_group::keys);
  CAF_REQUIRE_EQUAL(keys.size(), 2u);
  CAF_CHECK_LESS(keys[0].label.name.size(), 300u);
}

CAF_TEST(the connections of a named client share a row) {
  for (const auto* address : {"10.0.0.1:1", "10.0.0.1:2"})
    for (const auto* name : {"web", ""})
      request({}, 1, {"redis", "app", name, address});
  auto clients = ranked(top_group::clients);
  CAF_REQUIRE_EQUAL(clients.size(), 3u);
  CAF_CHECK_EQUAL(clients[0].label.address, "10.0.0.1");
  CAF_CHECK_EQUAL(clients[0].figures.requests, 2.0);
}

CAF_TEST(requests leave the window after a minute) {
  for (int i = 0; i < 200; ++i)
    request({"a"});
  CAF_CHECK_EQUAL(ranked(top_group::keys).size(), 1u);
  now_us += 49'000'000;
  CAF_CHECK_EQUAL(ranked(top_group::keys).size(), 1u);
  now_us += 11'000'000;
  CAF_CHECK(ranked(top_group::keys).empty() && window.hot_keys().empty());
}

CAF_TEST(the history has the finished periods of one hour) {
  load_history history;
  request_totals totals;
  for (uint64_t second = 0; second <= 7'200; ++second) {
    totals.requests += 3;
    history.add(second * 1000, totals, second % 10);
  }
  CAF_CHECK_EQUAL(history.periods().size(), load_history::max_periods);
  CAF_CHECK_EQUAL(history.periods().back().number, 719u);
  CAF_CHECK_EQUAL(history.periods().back().sums.requests, 30u);
  CAF_CHECK_EQUAL(history.periods().back().p99_us, 9u);
}

CAF_TEST(a long call keeps its time and the short ones share the rest) {
  call_timer timer;
  timer.begin_item();
  timer.begin_call(0);
  timer.begin_call(1);
  timer.add(50'000, true);
  timer.begin_call(2);
  timer.begin_call(3);
  timer.add(10, false);
  auto times = timer.take();
  CAF_CHECK_EQUAL(times.ns_of(1), 50'000'000u);
  for (size_t call : {0u, 2u, 3u})
    CAF_CHECK_EQUAL(times.ns_of(call) / 1000, 5u);
}

CAF_TEST(without a measured time the whole duration is execution) {
  request_cost cost{30'000, execution_times::unknown, false};
  CAF_CHECK_EQUAL(cost.execution_ns, 30'000'000u);
  CAF_CHECK_EQUAL(cost.waiting_ns, 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace top_test
