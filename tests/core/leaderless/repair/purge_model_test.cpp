// Purging against owners, hints and messages that are late in every way.

#define CAF_SUITE core.purge_model

#include "covey/tests/core/leaderless/repair/purge_model.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

namespace purge_model_test {

using namespace covey;
using test::purge_model;
using test::purge_rule;

namespace {

struct outcome {
  uint64_t purged = 0;
  uint64_t purged_without_bystander = 0;
  uint64_t resurrected = 0;
  uint64_t stale_hints = 0;
  uint64_t refused = 0;
};

outcome of_many(purge_rule rule, uint64_t seeds) {
  outcome result;
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    purge_model x{seed, rule};
    x.live();
    result.purged += x.purged();
    result.purged_without_bystander += x.purged_without_bystander();
    result.resurrected += x.resurrected() > 0 ? 1 : 0;
    result.stale_hints += x.stale_hints();
    result.refused += x.refused();
    if (rule == purge_rule::proof
        && x.resurrected() + x.stale_hints() + x.refused() > 0)
      CAF_MESSAGE("seed " << seed);
    if (rule != purge_rule::proof && result.resurrected > 0)
      break;
  }
  return result;
}

} // namespace

CAF_TEST(below a proven watermark nothing comes back and nothing is refused) {
  constexpr auto seeds = covey::test::long_cases(1'000);
  auto x = of_many(purge_rule::proof, seeds);
  CAF_MESSAGE(x.purged << " purged, " << x.purged_without_bystander
                       << " of them with a member down");
  CAF_CHECK_EQUAL(x.resurrected, 0u);
  CAF_CHECK_EQUAL(x.stale_hints, 0u);
  CAF_CHECK_EQUAL(x.refused, 0u);
  // All of this is about something.
  CAF_CHECK_GREATER(x.purged, seeds);
  CAF_CHECK_GREATER(x.purged_without_bystander, seeds / 10);
}

COVEY_FULL_RUN_TEST(purging by time alone brings deleted values back) {
  CAF_CHECK_GREATER(of_many(purge_rule::time_alone, 200).resurrected, 0u);
}

COVEY_FULL_RUN_TEST(
  purging without a look at hints brings deleted values back) {
  CAF_CHECK_GREATER(of_many(purge_rule::without_hints, 1'000).resurrected, 0u);
}

COVEY_FULL_RUN_TEST(
  ignoring the fallbacks of earlier epochs leaves old values in hints) {
  CAF_CHECK_GREATER(of_many(purge_rule::without_former, 300).stale_hints, 0u);
}

COVEY_FULL_RUN_TEST(one equal comparison with each owner does not suffice) {
  CAF_CHECK_GREATER(of_many(purge_rule::one_look, 1'000).resurrected, 0u);
}

} // namespace purge_model_test
