// Records where the last write wins.

#define CAF_SUITE core.record_lww

#include "covey/tests/core/leaderless/records/record_writes.hpp"

#include <caf/test/unit_test.hpp>

namespace record_lww_test {

using namespace covey::core;
using namespace covey::core::test;

CAF_TEST(the highest stamp wins under last write wins) {
  auto x = after({}, stamped(put({sx, 1}, "a"), 10), lww);
  auto y = after({}, stamped(put({sy, 1}, "b"), 20), lww);
  CAF_CHECK_EQUAL(values(merge(x, y, lww)), "b");
  CAF_CHECK_EQUAL(values(merge(y, x, lww)), "b");
  CAF_CHECK_EQUAL(values(after(y, stamped(put({sy, 2}, "c"), 21), lww)), "c");
  auto late = after(y, stamped(put({sy, 2}, "c"), 19), lww);
  CAF_CHECK_EQUAL(values(late), "b");
  CAF_CHECK(late.seen.covers(dot{sy, 2}));
  CAF_CHECK_EQUAL(late.highest_stamp(), 20u);
}

CAF_TEST(equal stamps are decided by the dot under last write wins) {
  auto x = after({}, stamped(put({sx, 5}, "a"), 10), lww);
  auto y = after({}, stamped(put({sy, 1}, "b"), 10), lww);
  CAF_CHECK_EQUAL(values(merge(x, y, lww)), "b");
  CAF_CHECK_EQUAL(values(merge(y, x, lww)), "b");
}

} // namespace record_lww_test
