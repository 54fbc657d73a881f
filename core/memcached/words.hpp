// The words and numbers of a line of the text and meta protocols.

#pragma once

#include "covey/core/base/parsing.hpp"
#include "covey/core/memcached/operation.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <string>
#include <string_view>

namespace covey::core::memcached {

inline constexpr std::string_view bad_format = "bad command line format";

/// False unless the whole word is a number that fits.
template <class Number>
bool read_number(std::string_view word, Number& out) {
  if (word.size() > 1 && word.front() == '+')
    word.remove_prefix(1);
  const auto* end = word.data() + word.size();
  auto [stop, code] = std::from_chars(word.data(), end, out);
  return code == std::errc{} && stop == end;
}

inline bool read_expiry(std::string_view word, std::optional<expiry>& out) {
  int64_t x = 0;
  if (!read_number(word, x))
    return false;
  // A later time stays a time, instead of being cut to 32 bits.
  constexpr int64_t latest_s = int64_t{1} << 37;
  out = x < 0            ? -1
        : x > UINT32_MAX ? std::min(x, latest_s)
                         : expiry_of(static_cast<uint32_t>(x));
  return true;
}

template <class Number>
void append_number(Number x, std::string& out) {
  std::array<char, 20> digits{};
  auto* end
    = std::to_chars(digits.data(), digits.data() + digits.size(), x).ptr;
  out.append(digits.data(), static_cast<size_t>(end - digits.data()));
}

} // namespace covey::core::memcached
