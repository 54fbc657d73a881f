#define CAF_SUITE core.clock_limits

#include "covey/core/flow/clock_limits.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <random>

namespace clock_limits_test {

using namespace covey::core;

namespace {

constexpr int64_t second = 1'000'000;
constexpr int64_t hour = 3600 * second;
constexpr int64_t drift = 60 * second;

/// The time that a machine goes by whose clock is at `ours`.
int64_t time(int64_t ours, std::vector<int64_t> others) {
  return limits_of(std::move(others)).time(ours, drift);
}

int64_t passed(int64_t ours, std::vector<int64_t> others) {
  return limits_of(std::move(others)).earliest(ours);
}

int64_t latest(int64_t ours, std::vector<int64_t> others) {
  return limits_of(std::move(others)).latest(ours);
}

} // namespace

CAF_TEST(small differences affect expiry but not timestamps) {
  for (int64_t ours : {-50 * second, 3 * second, 50 * second}) {
    CAF_CHECK_EQUAL(time(ours, {0, 0}), ours);
    CAF_CHECK_EQUAL(passed(ours, {0, 0}), 0);
    CAF_CHECK_EQUAL(latest(ours, {0, 0}), 0);
  }
}

CAF_TEST(one clock that most others contradict is not believed) {
  CAF_CHECK_EQUAL(time(hour, {0, second}), second);
  CAF_CHECK_EQUAL(time(-hour, {0, second}), 0);
  CAF_CHECK_EQUAL(time(0, {hour, second}), 0);
  CAF_CHECK_EQUAL(time(hour, {0, 0, hour, hour}), hour);
}

CAF_TEST(who is alone goes by its own clock) {
  CAF_CHECK_EQUAL(time(hour, {}), hour);
  CAF_CHECK_EQUAL(passed(hour, {}), hour);
}

CAF_TEST(of two clocks both are believed and only the earlier lets values go) {
  CAF_CHECK_EQUAL(time(hour, {0}), hour);
  CAF_CHECK_EQUAL(time(0, {hour}), 0);
  CAF_CHECK_EQUAL(passed(hour, {0}), 0);
  CAF_CHECK_EQUAL(passed(0, {hour}), 0);
}

CAF_TEST(one wrong clock never shortens a time to live) {
  for (auto wrong : {-hour, -second, second, hour})
    for (size_t right = 1; right < 6; ++right) {
      std::vector<int64_t> others(right, 0);
      CAF_CHECK(latest(wrong, others) >= 0);
      CAF_CHECK(passed(wrong, others) <= 0);
      others.front() = wrong;
      CAF_CHECK_EQUAL(latest(0, others),
                      right == 1 ? std::max<int64_t>(wrong, 0) : 0);
      CAF_CHECK_EQUAL(passed(0, others),
                      right == 1 ? std::min<int64_t>(wrong, 0) : 0);
    }
}

CAF_TEST(a clock is off by no more than was measured) {
  clock_range measured{-5, 9};
  CAF_CHECK_EQUAL(measured.nearest(3), 3);
  CAF_CHECK_EQUAL(measured.nearest(hour), 9);
  CAF_CHECK_EQUAL(measured.nearest(-hour), -5);
}

CAF_TEST(a minority of wrong clocks moves nobody) {
  std::mt19937_64 random{1};
  for (int i = 0; i < 5'000; ++i) {
    auto n = 3 + random() % 7;
    std::vector<int64_t> clocks;
    for (size_t k = 0; k < n; ++k) {
      auto wrong = k < (n - 1) / 2;
      clocks.push_back(wrong ? static_cast<int64_t>(random() % 20) * hour
                                 - 10 * hour
                             : static_cast<int64_t>(random() % second));
    }
    for (size_t k = 0; k < n; ++k) {
      auto others = clocks;
      others.erase(others.begin() + static_cast<ptrdiff_t>(k));
      for (auto at : {time(clocks[k], others), passed(clocks[k], others)})
        if (at < 0 || at > second)
          CAF_FAIL("clock " << k << " of " << n << " in round " << i);
    }
  }
}

} // namespace clock_limits_test
