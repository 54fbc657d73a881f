#include "covey/core/linearizable/rows/sorted_sets/scores.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/text.hpp"
#include "covey/core/linearizable/rows/row_format.hpp"

#include <array>
#include <cctype>
#include <cerrno>
#include <charconv>
#include <cmath>

namespace covey::core::sorted_sets {

namespace {

constexpr uint64_t sign_bit = uint64_t{1} << 63;

uint64_t to_bits(double x) {
  uint64_t result = 0;
  std::memcpy(&result, &x, sizeof(result));
  return result;
}

double from_bits(uint64_t bits) {
  double result = 0;
  std::memcpy(&result, &bits, sizeof(result));
  return result;
}

uint64_t ordered_bits(double score) {
  return score < 0 ? ~to_bits(score) : to_bits(score) | sign_bit;
}

/// The shortest form of a finite number above 0.
struct decimal_digits {
  explicit decimal_digits(double x) {
    std::array<char, 32> text{};
    auto* end = std::to_chars(text.data(), text.data() + text.size(), x,
                              std::chars_format::scientific)
                  .ptr;
    const auto* at = text.data();
    for (; *at != 'e'; ++at)
      if (*at != '.')
        digits += *at;
    std::from_chars(at + (at[1] == '+' ? 2 : 1), end, exponent);
  }

  std::string digits;
  /// The power of ten of the first digit.
  int exponent = 0;
};

std::string magnitude_text(double x) {
  // The thresholds at which Redis changes to an exponent.
  constexpr int max_trailing_zeros = 7;
  constexpr int max_decimals = 6;
  constexpr int max_exponent_of_long_fraction = 3;
  auto [digits, exponent] = decimal_digits{x};
  auto decimals = static_cast<int>(digits.size()) - 1 - exponent;
  if (decimals <= 0 && -decimals <= max_trailing_zeros)
    return digits.append(static_cast<size_t>(-decimals), '0');
  if (decimals > 0
      && (decimals <= max_decimals
          || std::abs(exponent) <= max_exponent_of_long_fraction)) {
    if (exponent < 0)
      digits.insert(0, static_cast<size_t>(-exponent), '0');
    return digits.insert(digits.size() - static_cast<size_t>(decimals), 1, '.');
  }
  if (digits.size() > 1)
    digits.insert(1, 1, '.');
  return digits + (exponent < 0 ? "e" : "e+") + std::to_string(exponent);
}

} // namespace

std::string double_text(double x) {
  constexpr double max_whole = 0x1p62;
  auto magnitude = std::abs(x);
  if (x != 0 && magnitude <= max_whole && std::trunc(x) == x)
    return std::to_string(static_cast<int64_t>(x));
  if (std::isnan(x))
    return "nan";
  auto text = x == 0 ? "0" : std::isinf(x) ? "inf" : magnitude_text(magnitude);
  return std::signbit(x) ? '-' + text : text;
}

reply double_reply(double x) {
  return {reply::kind::real, 0, double_text(x), {}};
}

std::optional<double> to_score(std::string_view argument) {
  // Most scores are times or counts, which are much cheaper to parse.
  if (auto whole = to_integer(argument))
    return static_cast<double>(*whole);
  std::string text{argument};
  char* end = nullptr;
  errno = 0;
  auto result = std::strtod(text.c_str(), &end);
  // Subnormal numbers also set ERANGE, but are valid.
  auto is_out_of_range = errno == ERANGE && (result == 0 || std::isinf(result));
  if (text.empty() || std::isspace(static_cast<unsigned char>(text[0])) != 0
      || end != text.c_str() + text.size() || std::isnan(result)
      || is_out_of_range)
    return std::nullopt;
  return result;
}

std::string encode_score(double score) {
  return row_key::numbered({}, to_bits(score));
}

std::optional<double> decode_score(std::string_view bytes) {
  byte_reader in{bytes};
  auto result = from_bits(in.u64());
  if (!in.done() || std::isnan(result))
    return std::nullopt;
  return result;
}

std::string score_key(double score) {
  return row_key::numbered({}, ordered_bits(score));
}

std::string key_after_score(double score) {
  return row_key::numbered({}, ordered_bits(score) + 1);
}

double score_in_key(std::string_view key) {
  auto bits = byte_reader{key}.u64();
  return from_bits((bits & sign_bit) != 0 ? bits ^ sign_bit : ~bits);
}

} // namespace covey::core::sorted_sets
