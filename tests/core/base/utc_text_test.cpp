// Dates as text.

#define CAF_SUITE core.utc_text

#include "covey/core/base/utc_text.hpp"

#include <caf/test/unit_test.hpp>

namespace utc_text_test {

using namespace covey::core;

CAF_TEST(a date has the given format) {
  CAF_CHECK_EQUAL(utc_text(1'709'251'198, "%a, %d %b %Y %T GMT"),
                  "Thu, 29 Feb 2024 23:59:58 GMT");
}

CAF_TEST(milliseconds have three digits) {
  CAF_CHECK_EQUAL(utc_text_with_ms(0), "1970-01-01T00:00:00.000");
  CAF_CHECK_EQUAL(utc_text_with_ms(1'709'251'198'007),
                  "2024-02-29T23:59:58.007");
}

} // namespace utc_text_test
