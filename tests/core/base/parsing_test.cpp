// Numbers and words taken from text.

#define CAF_SUITE core.parsing

#include "covey/core/base/parsing.hpp"

#include <caf/test/unit_test.hpp>

#include <cstdint>

namespace parsing_test {

using namespace covey::core;

CAF_TEST(a number is the whole text and within its range) {
  CAF_CHECK(to_number<uint16_t>("007") == 7);
  CAF_CHECK(to_number<uint16_t>("65535") == 65535);
  for (const auto* text : {"", "65536", "-1", "+1", " 1", "1 ", "0x1"})
    CAF_CHECK(!to_number<uint16_t>(text));
  CAF_CHECK(to_number("1", 1, 64) == 1);
  CAF_CHECK(to_number("64", 1, 64) == 64);
  CAF_CHECK(!to_number("0", 1, 64));
  CAF_CHECK(!to_number("65", 1, 64));
}

CAF_TEST(parts may be empty and the last needs no separator) {
  std::string_view rest = "a::b,c";
  CAF_CHECK(take_until(rest, ':') == "a");
  CAF_CHECK(take_until(rest, ':').empty());
  CAF_CHECK(take_until(rest, ";,") == "b");
  CAF_CHECK(take_until(rest, ':') == "c");
  CAF_CHECK(rest.empty());
}

CAF_TEST(words are separated by any number of spaces) {
  std::string_view line = "  a   bc ";
  CAF_CHECK(take_word(line) == "a");
  CAF_CHECK(take_word(line) == "bc");
  CAF_CHECK(take_word(line).empty());
}

CAF_TEST(only the case of letters is ignored) {
  CAF_CHECK(equals_lower_case("X-Amz-Date", "x-amz-date"));
  CAF_CHECK(!equals_lower_case("Hosts", "host"));
  CAF_CHECK(!equals_lower_case("[", "{"));
}

} // namespace parsing_test
