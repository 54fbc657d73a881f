// The rate at which slots are copied, alone and against a node whose requests
// feel it.

#define CAF_SUITE core.copy_pace

#include "covey/core/cluster/rebalancing/copy_pace.hpp"
#include "covey/core/cluster/rebalancing/slowdown.hpp"
#include "covey/core/flow/foreground.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <random>
#include <vector>

namespace copy_pace_test {

using namespace covey::core;

namespace {

constexpr uint64_t mb = 1 << 20;

/// Requests take longer the more of `capacity` is used up by copying.
struct model {
  uint64_t usual_p99() {
    auto all = took;
    std::sort(all.begin(), all.end());
    return all.empty() ? 0 : all[all.size() - 1 - all.size() / 100];
  }
  /// Copies, or not, for so long; gives the bytes copied in a second.
  uint64_t run(uint64_t seconds, bool copies) {
    took.clear();
    auto before = copied;
    for (uint64_t tick = 0; tick < 20 * seconds; ++tick) {
      now_ms += 50;
      if (requests_per_tick > 0)
        pace.asked(now_ms);
      auto rate = copies ? pace.rate(now_ms) : 0;
      lowest = copies ? std::min(lowest, rate) : lowest;
      copied += rate / 20;
      auto used = std::min(0.98, static_cast<double>(rate) / capacity);
      std::exponential_distribution<double> time{(1 - used) / base_us};
      for (uint32_t i = 0; i < requests_per_tick; ++i) {
        took.push_back(static_cast<uint64_t>(time(random)));
        slow.answered(took.back());
      }
      if (slow.tick(now_ms * 1000, copied))
        pace.slowed(now_ms);
    }
    return (copied - before) / seconds;
  }

  double capacity = 40 * mb;
  double base_us = 500;
  uint32_t requests_per_tick = 20;
  slowdown slow{mb};
  copy_pace pace{mb, 64 * mb};
  uint64_t now_ms = 1'000'000;
  uint64_t copied = 0;
  uint64_t lowest = UINT64_MAX;
  std::vector<uint64_t> took;
  std::mt19937_64 random{11};
};

} // namespace

CAF_TEST(without requests slots are copied as fast as they may) {
  copy_pace pace{mb, 64 * mb};
  CAF_CHECK_EQUAL(pace.rate(5), 64 * mb);
  pace.asked(10);
  CAF_CHECK_EQUAL(pace.rate(10), mb);
  CAF_CHECK(pace.beside_requests(10 + copy_pace::idle_ms - 1));
  CAF_CHECK_EQUAL(pace.rate(10 + copy_pace::idle_ms), 64 * mb);
}

CAF_TEST(beside requests the rate grows until they become slower) {
  copy_pace pace{mb, 8 * mb};
  auto pass = [&, now = uint64_t{0}](uint64_t ms) mutable {
    for (auto end = now + ms; now < end; now += 50) {
      pace.asked(now);
      pace.rate(now);
    }
    return now;
  };
  pass(3'000);
  auto grown = pace.rate(pass(50));
  CAF_CHECK(grown > 3 * mb && grown < 5 * mb);
  auto now = pass(20'000);
  CAF_CHECK_EQUAL(pace.rate(now), 8 * mb);
  // Many say so at once, of one and the same.
  pace.slowed(now);
  pace.slowed(now + 10);
  CAF_CHECK_EQUAL(pace.rate(now + 20), 4 * mb);
  for (int i = 0; i < 10; ++i)
    pace.slowed(now = pass(copy_pace::effect_ms));
  CAF_CHECK_EQUAL(pace.rate(now), mb);
}

CAF_TEST(a rate that is set holds whatever requests feel) {
  copy_pace pace{mb, 8 * mb};
  pace.limit(20 * mb, 20 * mb);
  pace.asked(1);
  pace.slowed(2);
  CAF_CHECK_EQUAL(pace.rate(3), 20 * mb);
  pace.limit(mb, 8 * mb);
  CAF_CHECK_EQUAL(pace.rate(3), 8 * mb);
}

CAF_TEST(copying takes what requests can spare and no more) {
  model x;
  x.run(30, false);
  auto before = x.usual_p99();
  x.run(60, true);
  auto rate = x.run(300, true);
  auto beside = x.usual_p99();
  CAF_MESSAGE("p99 " << before << " us before, " << beside << " us beside "
                     << rate / mb << " MB/s");
  CAF_CHECK(beside < 2 * before);
  CAF_CHECK(rate > 5 * mb);
  CAF_CHECK(x.lowest >= mb);
  // There is more to spare: it is found.
  x.capacity *= 10;
  x.run(60, true);
  CAF_CHECK(x.run(60, true) > 3 * rate);
}

CAF_TEST(a single slow request changes nothing) {
  model x;
  x.run(30, false);
  x.capacity = 1e12;
  x.run(60, true);
  x.slow.answered(5'000'000);
  x.run(1, true);
  CAF_CHECK_EQUAL(x.pace.rate(x.now_ms), 64 * mb);
}

CAF_TEST(requests that are slow for another reason become what is usual) {
  model x;
  x.run(30, false);
  x.run(10, true);
  x.base_us *= 4;
  x.run(60, true);
  CAF_CHECK(x.run(60, true) < 2 * mb);
  x.run(1'800, true);
  CAF_CHECK(x.run(600, true) > 4 * mb);
}

CAF_TEST(neither a burst of requests nor a stall is taken for what is usual) {
  model x;
  x.base_us *= 20;
  x.run(30, false);
  x.base_us /= 20;
  x.run(15, false);
  auto usual = x.slow.usual_us();
  CAF_CHECK(usual > 1'500 && usual < 4'000);
  for (int i = 0; i < 10; ++i)
    x.slow.answered(500'000);
  x.run(1, false);
  CAF_CHECK(x.slow.p99_us() > 400'000);
  CAF_CHECK(x.slow.usual_us() < usual + usual / 8);
}

CAF_TEST(few requests say nothing) {
  model x;
  x.requests_per_tick = 0;
  for (int i = 0; i < 100; ++i) {
    x.slow.answered(1'000 * static_cast<uint64_t>(i));
    x.run(1, false);
  }
  CAF_CHECK_EQUAL(x.slow.p99_us(), 0u);
}

CAF_TEST(a node is asked for something if operations keep coming) {
  foreground clients;
  uint64_t done = 0;
  CAF_CHECK(!clients.look(done));
  // A command now and then.
  for (int i = 0; i < 100; ++i)
    CAF_CHECK(!clients.look(done += i % 10 == 0 ? 2 : 0));
  CAF_CHECK(clients.look(done += 20));
  for (int i = 0; i < 100; ++i)
    CAF_CHECK(clients.look(++done));
  clients.look(done += 100'000);
  for (int i = 0; i < 20; ++i)
    clients.look(done);
  CAF_CHECK(!clients.look(done));
}

} // namespace copy_pace_test
