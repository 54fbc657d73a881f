#include "covey/core/linearizable/rows/sorted_sets/scores.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/linearizable/rows/row_format.hpp"

#include <cctype>
#include <cerrno>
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

} // namespace

std::optional<double> to_score(const std::string& text) {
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
