// Where a leader's batches run, after long operations and damage.

#define CAF_SUITE core.run_planner

#include "covey/core/linearizable/run_planner.hpp"

#include <caf/test/unit_test.hpp>

namespace run_planner_test {

using covey::core::run_planner;

namespace {

bool begins_long_run(run_planner& x, uint64_t now_us, bool has_helper = true) {
  x.begin(has_helper, [now_us] {
    return now_us;
  });
  return x.runs_long();
}

} // namespace

CAF_TEST(a postponed operation waits for a helper) {
  run_planner x;
  CAF_CHECK(!begins_long_run(x, 0));
  CAF_CHECK(!x.note_long_operation(0, false));
  CAF_CHECK(x.is_busy() && !x.may_gather_writes());
  CAF_CHECK(!begins_long_run(x, 5'000'000, false));
  CAF_CHECK(begins_long_run(x, 5'000'000));
  x.lend();
  CAF_CHECK(x.is_busy() && !x.awaits_long_run());
  x.finish();
  x.note_proposed();
  CAF_CHECK(x.note_long_operation(5'000'000, false));
  CAF_CHECK(!x.is_busy());
}

CAF_TEST(batches go straight to a helper for a second after a long one) {
  run_planner x;
  x.note_long_operation(0, false);
  x.note_empty_queue();
  CAF_CHECK(begins_long_run(x, 999'999));
  CAF_CHECK(!begins_long_run(x, 1'000'000));
}

CAF_TEST(lost rows renew the term less often than repaired ones) {
  run_planner x;
  x.spoil(0);
  CAF_CHECK(!x.may_renew(50'000, true));
  CAF_CHECK(x.may_renew(100'000, true) && !x.may_renew(100'000, false));
}

} // namespace run_planner_test
