// Decimal numbers: their syntax, bytes, order, sums and size.

#define CAF_SUITE dynamodb.number

#include "covey/core/dynamodb/values/constraints.hpp"
#include "covey/core/dynamodb/values/number.hpp"
#include "covey/tests/core/dynamodb/refusal.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <random>

namespace number_test {

using namespace covey::core::dynamodb;
using namespace std::string_literals;
using covey::test::refusal_of;

namespace {

constexpr auto overflow
  = "ValidationException: Number overflow. Attempting to store a number with "
    "magnitude larger than supported range";
constexpr auto underflow
  = "ValidationException: Number underflow. Attempting to store a number with "
    "magnitude smaller than supported range";
constexpr auto imprecise = "ValidationException: Attempting to store more than "
                           "38 significant digits in a Number";

std::string normalized(std::string_view text) {
  return format_number(parse_number(text));
}

std::string error_of(std::string_view text) {
  return refusal_of([text] {
    parse_number(text);
  });
}

/// The encoded number, or the error.
template <class F>
std::string outcome_of(F f) {
  std::string result;
  auto error = refusal_of([&result, f] {
    result = f();
  });
  return result.empty() ? error : result;
}

std::string sum(std::string_view x, std::string_view y) {
  return outcome_of([x, y] {
    return add_numbers(parse_number(x), parse_number(y));
  });
}

/// The model: fixed point in ten's complement, with 170 decimal places.
struct fixed_point {
  std::string digits = std::string(300, '0');

  fixed_point plus(const fixed_point& other) const {
    fixed_point result;
    auto carry = 0;
    for (auto i = digits.size(); i-- > 0; carry /= 10) {
      carry += digits[i] - '0' + other.digits[i] - '0';
      result.digits[i] = static_cast<char>('0' + carry % 10);
    }
    return result;
  }
  fixed_point negated() const {
    fixed_point result;
    for (size_t i = 0; i < digits.size(); ++i)
      result.digits[i] = static_cast<char>('9' - digits[i] + '0');
    fixed_point unit;
    unit.digits.back() = '1';
    return result.plus(unit);
  }
  bool is_negative() const {
    return digits.front() == '9';
  }
  std::string text() const {
    return (is_negative() ? "-" + negated().digits : digits) + "e-170";
  }
};

/// Many zeros and nines make long carries and common prefixes.
fixed_point random_number(std::mt19937& random, size_t near) {
  fixed_point result;
  if (random() % 20 == 0)
    return result;
  // Position 4 stands for 1E125.
  auto first = 4 + std::min<size_t>(near + random() % 3, 255);
  auto count = 1 + random() % (random() % 2 == 0 ? 3 : 38);
  result.digits[first] = "19195"[random() % 5];
  for (size_t i = 1; i < count; ++i)
    result.digits[first + i] = "0000099999123456789"[random() % 19];
  return random() % 2 == 0 ? result : result.negated();
}

template <class F>
void for_random_pairs(F f) {
  std::mt19937 random{49};
  for (int i = 0; i < 3000; ++i) {
    size_t near = i % 4 == 0 ? random() % 2 * 255 : random() % 256;
    auto x = random_number(random, near);
    f(x, random_number(random, i % 3 == 0 ? random() % 256 : near));
  }
}

} // namespace

CAF_TEST(numbers come back without an exponent or needless zeros) {
  const std::pair<const char*, const char*> cases[]{
    {"0", "0"},           {"-0.00", "0"},
    {"+7", "7"},          {"007.100", "7.1"},
    {".5", "0.5"},        {"5.", "5"},
    {"-.05e1", "-0.5"},   {"12E+2", "1200"},
    {"1200e-5", "0.012"}, {"10.001", "10.001"},
    {"0e999", "0"},       {"1e0000000000000000000002", "100"},
  };
  for (const auto& [text, expected] : cases)
    CAF_CHECK_EQUAL(normalized(text), expected);
  CAF_CHECK_EQUAL(normalized("1e125"), "1" + std::string(125, '0'));
  CAF_CHECK_EQUAL(normalized("1e-130"), "0." + std::string(129, '0') + "1");
}

CAF_TEST(text that is not a number is refused) {
  auto message = "ValidationException: The parameter cannot be converted to a "
                 "numeric value"s;
  CAF_CHECK_EQUAL(error_of(""), message);
  for (auto text : {" 1", "1 ", ".", "-", "+-1", "1e", "1e+", "e1", "1.2.3",
                    "1e1.5", "0x10", "NaN", "Infinity", "1,5"})
    CAF_CHECK_EQUAL(error_of(text), message + ": " + text);
}

CAF_TEST(magnitude and precision are limited) {
  CAF_CHECK_EQUAL(error_of("-" + std::string(38, '9') + "e88"), "accepted");
  CAF_CHECK_EQUAL(error_of("-10e125"), overflow);
  CAF_CHECK_EQUAL(error_of("0.99e-130"), underflow);
  CAF_CHECK_EQUAL(error_of("1." + std::string(38, '1')), imprecise);
}

CAF_TEST(long texts and huge exponents are exact) {
  std::string zeros(400'000, '0');
  std::string nines(400'000, '9');
  CAF_CHECK_EQUAL(normalized(zeros + "3." + zeros), "3");
  CAF_CHECK_EQUAL(normalized("3" + zeros + "e-400000"), "3");
  CAF_CHECK_EQUAL(normalized("0." + zeros + "3e400001"), "3");
  CAF_CHECK_EQUAL(error_of("1e" + nines), overflow);
  CAF_CHECK_EQUAL(error_of("1e-" + nines), underflow);
  CAF_CHECK_EQUAL(error_of("1e18446744073709551616"), overflow);
  CAF_CHECK_EQUAL(error_of("0." + nines), imprecise);
  CAF_CHECK_LESS(error_of(nines + "x").size(), 2 * max_echoed_bytes);
}

CAF_TEST(the encoding is as documented) {
  CAF_CHECK(parse_number("0") == "\x02");
  CAF_CHECK(parse_number("1") == "\x03\x82\x0b\x00"s);
  CAF_CHECK(parse_number("12.3") == "\x03\x83\x0d\x1f\x00"s);
  CAF_CHECK(parse_number("-12.3") == "\x01\x7c\xf2\xe0\xff");
  CAF_CHECK_EQUAL(parse_number(std::string(38, '7')).size(), 22u);
}

CAF_TEST(bytes that no number has are recognized) {
  for (const auto& bytes :
       {""s, "\x00"s, "\x02\x00"s, "\x03\x82\x00"s, "\x03\x82\x0b\x01"s,
        "\x03\x82\x02\x00"s, "\x03\x82\x0b\x01\x00"s, "\x03\x82\x65\x00"s,
        "\x04\x82\x0b\x00"s, "\x03\x82" + std::string(20, '\x0c') + '\0'})
    CAF_CHECK(!is_encoded_number(bytes));
}

CAF_TEST(the bytes sort as the numbers do even if other bytes follow) {
  for_random_pairs([](const fixed_point& x, const fixed_point& y) {
    auto left = parse_number(x.text());
    auto right = parse_number(y.text());
    auto is_less = x.plus(y.negated()).is_negative();
    if ((left + "\xff" < right + '\0') != is_less
        || (left == right) != (x.digits == y.digits) || !is_encoded_number(left)
        || parse_number(format_number(left)) != left)
      CAF_FAIL(x.text() << " and " << y.text());
  });
}

CAF_TEST(sums and negations agree with fixed point arithmetic) {
  for_random_pairs([](const fixed_point& x, const fixed_point& y) {
    auto expected = outcome_of([&x, &y] {
      return parse_number(x.plus(y).text());
    });
    if (sum(x.text(), y.text()) != (expected == imprecise ? overflow : expected)
        || negate_number(parse_number(x.text()))
             != parse_number(x.negated().text()))
      CAF_FAIL(x.text() << " and " << y.text());
  });
}

CAF_TEST(a sum is never rounded) {
  CAF_CHECK(sum("0.1", "0.2") == parse_number("0.3"));
  CAF_CHECK(sum(std::string(38, '9'), "1") == parse_number("1e38"));
  CAF_CHECK(sum("1e38", "-1") == parse_number(std::string(38, '9')));
  CAF_CHECK_EQUAL(sum("1e38", "1"), overflow);
  CAF_CHECK_EQUAL(sum("1e125", std::string(38, '1') + "e-167"), overflow);
  CAF_CHECK_EQUAL(sum("9e125", "1e125"), overflow);
  CAF_CHECK_EQUAL(sum("1.1e-130", "-1e-130"), underflow);
}

CAF_TEST(the size counts pairs of digits from the decimal point) {
  const std::pair<std::string, size_t> cases[]{
    {"0", 1},    {"1", 2},
    {"12", 2},   {"123", 3},
    {"1.2", 3},  {"0.12", 2},
    {"1200", 2}, {"0.012", 3},
    {"-1", 3},   {"-1." + std::string(37, '1'), 21},
  };
  for (const auto& [text, size] : cases)
    CAF_CHECK_EQUAL(number_size(parse_number(text)), size);
}

CAF_TEST(the whole part saturates) {
  auto whole = [](const char* text) {
    return whole_part(parse_number(text));
  };
  CAF_CHECK(whole("0") == 0u);
  CAF_CHECK(whole("0.9") == 0u);
  CAF_CHECK(whole("1700.9") == 1700u);
  CAF_CHECK(whole("18446744073709551614") == UINT64_MAX - 1);
  CAF_CHECK(whole("18446744073709551616") == UINT64_MAX);
  CAF_CHECK(whole("1e125") == UINT64_MAX);
  CAF_CHECK(!whole("-0.1"));
}

} // namespace number_test
