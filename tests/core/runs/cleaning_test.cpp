// When markers are worth a rewrite, and when a store is scrubbed and erased.

#define CAF_SUITE core.cleaning

#include "covey/core/runs/cleaning_policy.hpp"
#include "covey/core/runs/upkeep_schedule.hpp"

#include <caf/test/unit_test.hpp>

namespace cleaning_test {

using namespace covey::core::runs;
using ids = std::vector<uint64_t>;

constexpr uint64_t mb = 1 << 20;

CAF_TEST(a removed range takes the segments at its ends with it) {
  marker_survey x{{9, 20'000, 20'000}, 0, {}};
  x.older = {{{1, 8 * mb, 0}, 1}, {{2, 8 * mb, 8 * mb}, 500}};
  CAF_CHECK_EQUAL(plan_cleaning(x).segments, (ids{1, 2, 9}));
}

CAF_TEST(scattered markers rewrite only the segment in which they are dense) {
  marker_survey x{{9, 2 * mb, 2 * mb}, 0, {}};
  for (uint64_t id = 10; id < 100; ++id)
    x.older.push_back({{id, 40 * mb, 0}, 100});
  CAF_CHECK(plan_cleaning(x).segments.empty());
  x.older.push_back({{1, 40 * mb, mb}, 60'000});
  CAF_CHECK_EQUAL(plan_cleaning(x).segments, (ids{1, 9}));
}

CAF_TEST(a segment whose markers are all needed is not rewritten) {
  CAF_CHECK(plan_cleaning({{9, 8 * mb, 8 * mb}, 0, {}}).segments.empty());
  CAF_CHECK_EQUAL(plan_cleaning({{9, 8 * mb, 8 * mb}, 5, {}}).segments, ids{9});
}

CAF_TEST(cleanings earn a quarter of what is flushed) {
  cleaning_budget budget;
  budget.spend(228 * mb);
  budget.earn(0, 399 * mb);
  CAF_CHECK(!budget.is_available());
  budget.earn(0, mb);
  CAF_CHECK(budget.is_available());
}

CAF_TEST(no merge includes a damaged run) {
  manifest x;
  for (uint64_t id = 1; id <= 6; ++id)
    x.runs.emplace_back().segments.push_back({id, mb, 0, mb, "a", "z"});
  table_condition condition;
  condition.merges_all = true;
  CAF_CHECK_EQUAL(plan_merge(x, condition).value().inputs, 6U);
  condition.readable_runs = 4;
  CAF_CHECK_EQUAL(plan_merge(x, condition).value().older, 2U);
  condition.readable_runs = 3;
  CAF_CHECK(!plan_merge(x, condition));
}

CAF_TEST(a pass of the scrubber ends within its interval at any size) {
  constexpr uint64_t interval_s = 21'600;
  for (uint64_t bytes = 1; bytes < (mb << 26); bytes *= 7) {
    uint64_t age_s = 0;
    while (!is_scrub_due(age_s, bytes, interval_s))
      ++age_s;
    CAF_CHECK_EQUAL(age_s + bytes / scrub_rate(bytes, interval_s), interval_s);
    CAF_CHECK_GREATER(age_s, interval_s / 6);
  }
  CAF_CHECK(!is_scrub_due(interval_s, mb, 0));
}

CAF_TEST(an erasure begins with an eighth to a quarter of its interval left) {
  for (uint64_t salt = 0; salt < 300; ++salt) {
    CAF_CHECK(!is_erasure_due(599, 800, salt));
    CAF_CHECK(is_erasure_due(700, 800, salt));
  }
  CAF_CHECK(!is_erasure_due(700, 0, 0));
}

} // namespace cleaning_test
