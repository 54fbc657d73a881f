// Takes numbers and words from text, without copying it.

#pragma once

#include <algorithm>
#include <charconv>
#include <limits>
#include <optional>
#include <string_view>

namespace covey::core {

/// Nothing unless all of `text` is a decimal number from `min` to `max`. Unlike
/// `to_integer`, this accepts leading zeros.
template <class Number>
std::optional<Number> to_number(std::string_view text,
                                Number min = std::numeric_limits<Number>::min(),
                                Number max
                                = std::numeric_limits<Number>::max()) {
  Number result = 0;
  const auto* end = text.data() + text.size();
  auto [stop, code] = std::from_chars(text.data(), end, result);
  if (code != std::errc{} || stop != end || result < min || result > max)
    return std::nullopt;
  return result;
}

/// Removes the text up to and including the first separator from `rest`, and
/// returns it without that. `separators` is one character or a string of them.
template <class Separators>
std::string_view take_until(std::string_view& rest, Separators separators) {
  auto part = rest.substr(0, rest.find_first_of(separators));
  rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  return part;
}

/// Removes the next word from `line`. It is empty if there is none.
inline std::string_view take_word(std::string_view& line) {
  line.remove_prefix(std::min(line.find_first_not_of(' '), line.size()));
  auto result = line.substr(0, line.find(' '));
  line.remove_prefix(result.size());
  return result;
}

/// Ignores the case of the ASCII letters in `x`.
inline bool equals_lower_case(std::string_view x, std::string_view lower_case) {
  return std::equal(x.begin(), x.end(), lower_case.begin(), lower_case.end(),
                    [](char a, char b) {
                      return (a >= 'A' && a <= 'Z' ? a - 'A' + 'a' : a) == b;
                    });
}

} // namespace covey::core
