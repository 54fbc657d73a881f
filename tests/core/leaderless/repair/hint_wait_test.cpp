#define CAF_SUITE core.hint_wait

#include "covey/core/leaderless/repair/hint_wait.hpp"

#include <caf/test/unit_test.hpp>

namespace hint_wait_test {

using covey::core::hint_wait;

CAF_TEST(hints wait since there were none) {
  hint_wait x;
  x.look(false, 100, 5);
  CAF_CHECK_EQUAL(x.since_ms(), 0u);
  x.look(true, 200, 5);
  x.look(true, 300, 5);
  CAF_CHECK_EQUAL(x.since_ms(), 200u);
  x.look(false, 400, 5);
  x.look(true, 500, 5);
  CAF_CHECK_EQUAL(x.since_ms(), 500u);
}

CAF_TEST(those of an earlier run may be as old as any) {
  hint_wait x;
  x.look(true, 100, 0);
  CAF_CHECK_EQUAL(x.since_ms(), 0u);
  x.look(true, 200, 5);
  CAF_CHECK_EQUAL(x.since_ms(), 5u);
  x.look(true, 300, 7);
  CAF_CHECK_EQUAL(x.since_ms(), 5u);
}

CAF_TEST(what is left has come after those that were handed over) {
  hint_wait x;
  x.look(false, 100, 0);
  x.look(true, 200, 0);
  x.handed_over(150);
  CAF_CHECK_EQUAL(x.since_ms(), 200u);
  x.handed_over(300);
  CAF_CHECK_EQUAL(x.since_ms(), 300u);
  x.look(false, 400, 0);
  x.handed_over(350);
  CAF_CHECK_EQUAL(x.since_ms(), 0u);
}

} // namespace hint_wait_test
