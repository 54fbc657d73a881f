// Files and flags that are nested too deeply for a recursive parser.

#define CAF_SUITE runtime.config_nesting

#include "covey/messages/ini/config_file.hpp"

#include <caf/test/unit_test.hpp>

namespace config_nesting_test {

using namespace covey::ini;

namespace {

std::string repeated(const std::string& text, size_t times = 100'000) {
  std::string result;
  for (size_t i = 0; i < times; ++i)
    result += text;
  return result;
}

} // namespace

CAF_TEST(deep nesting of any kind is refused with its line) {
  for (const auto& text :
       {"x = " + repeated("["), "x = " + repeated("{a="), repeated("a{"),
        "x = " + repeated("[{a="), "x = " + repeated("[\"]\","),
        '[' + repeated("a.") + "b]", '[' + repeated("a") + "]\nx = 1"}) {
    auto error = parse_config_text("[first]\n" + text + '\n').error;
    CAF_CHECK_EQUAL(error.substr(0, 8), "line 2: ");
    CAF_CHECK_NOT_EQUAL(error.find(" too "), std::string::npos);
  }
  CAF_CHECK(
    std::holds_alternative<foreign_value>(parse_config_value(repeated("["))));
}

CAF_TEST(brackets in texts and dots in a name are no nesting) {
  auto text = "[keyspaces." + repeated("a.", 31) + "a]\nx = \""
              + repeated("[", 500) + "\" ; " + repeated("{", 500) + '\n';
  CAF_CHECK_EQUAL(parse_config_text(text).error, "");
}

} // namespace config_nesting_test
