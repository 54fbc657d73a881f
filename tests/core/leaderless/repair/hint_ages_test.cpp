#define CAF_SUITE core.hint_ages

#include "covey/core/leaderless/repair/hint_ages.hpp"

#include <caf/test/unit_test.hpp>

#include <random>
#include <set>

namespace hint_ages_test {

using covey::core::hint_ages;

CAF_TEST(without hints there is nothing older than now) {
  hint_ages x;
  CAF_CHECK_EQUAL(x.oldest_ms(50), 50u);
  x.add(50);
  CAF_CHECK_EQUAL(x.oldest_ms(90), 50u);
  x.remove(50);
  CAF_CHECK_EQUAL(x.oldest_ms(90), 90u);
}

CAF_TEST(a hint that was stored under a clock ahead may be of any age) {
  hint_ages x;
  x.add(3'600'050);
  CAF_CHECK_EQUAL(x.oldest_ms(60), 1u);
  CAF_CHECK_EQUAL(x.oldest_ms(3'600'060), 3'600'050u);
  x.remove(3'600'050);
  CAF_CHECK_EQUAL(x.oldest_ms(70), 70u);
}

CAF_TEST(
  no hint is older than told and those that come and go hold up nothing) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    std::mt19937_64 random{seed};
    std::multiset<uint64_t> rows;
    hint_ages x;
    // Most are handed over soon, and there is always one.
    uint64_t now = 1'000;
    for (int i = 0; i < 3'000; ++i) {
      // Now and then the clock is set back.
      now = random() % 500 == 0 ? now - 100 : now + random() % 10;
      if (rows.size() < 2 || random() % 2 == 0) {
        rows.insert(now);
        x.add(now);
      } else {
        auto row = rows.begin();
        std::advance(row, random() % std::min<size_t>(rows.size(), 3));
        x.remove(*row);
        rows.erase(row);
      }
      CAF_REQUIRE_EQUAL(x.older + x.newer, rows.size());
      CAF_REQUIRE_LESS_OR_EQUAL(x.oldest_ms(now), *rows.begin());
    }
    // Once the clock is beyond where it was before it was set back.
    CAF_CHECK_GREATER(x.oldest_ms(now + 1'000), 5'000u);
  }
}

} // namespace hint_ages_test
