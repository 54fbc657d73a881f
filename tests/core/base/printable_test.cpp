#define CAF_SUITE core.printable

#include "covey/core/base/printable.hpp"

#include <caf/test/unit_test.hpp>

namespace printable_test {

using covey::core::printable_text;

CAF_TEST(text in any script is kept) {
  std::string text = " ~\u00a0caf\u00e9 \u2027\u202f \u65e5 \U0001f426";
  CAF_CHECK_EQUAL(printable_text(text, text.size()), text);
}

CAF_TEST(what a terminal obeys becomes a question mark) {
  CAF_CHECK_EQUAL(printable_text({"a\0\n\x1b[m\x1f\x7f", 8}, 99), "a???[m??");
  CAF_CHECK_EQUAL(printable_text("\xc2\x80-\xc2\x9f", 99), "?-?");
  CAF_CHECK_EQUAL(printable_text("\u2028\u202e\u202c\u2066\u2069", 99),
                  "?????");
}

CAF_TEST(an invalid byte does not hide the characters after it) {
  CAF_CHECK_EQUAL(printable_text("\xf0xy\u00e9\x9b\xe2\x82", 99),
                  "?xy\u00e9???");
}

CAF_TEST(text is cut between characters) {
  CAF_CHECK_EQUAL(printable_text("a\u65e5b", 3), "a");
  CAF_CHECK_EQUAL(printable_text("a\u65e5b", 4), "a\u65e5");
}

} // namespace printable_test
