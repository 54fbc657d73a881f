#include "covey/core/redis/glob.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

/// Whether one part of the pattern, which is cut off its front, takes `c`.
bool takes(std::string_view& pattern, char c) {
  auto first = pattern.front();
  pattern.remove_prefix(1);
  if (first == '?')
    return true;
  if (first == '\\' && !pattern.empty()) {
    first = pattern.front();
    pattern.remove_prefix(1);
    return first == c;
  }
  if (first != '[')
    return first == c;
  auto inverted = !pattern.empty() && pattern.front() == '^';
  if (inverted)
    pattern.remove_prefix(1);
  auto found = false;
  while (!pattern.empty() && pattern.front() != ']') {
    if (pattern.front() == '\\' && pattern.size() > 1)
      pattern.remove_prefix(1);
    auto low = pattern.front();
    auto high = low;
    pattern.remove_prefix(1);
    if (pattern.size() > 1 && pattern.front() == '-') {
      high = pattern[1];
      pattern.remove_prefix(2);
    }
    if (high < low)
      std::swap(low, high);
    found = found || (c >= low && c <= high);
  }
  if (!pattern.empty())
    pattern.remove_prefix(1);
  return found != inverted;
}

/// Gives up when `steps`, in bytes of the pattern visited, fall below zero.
bool matches_within(std::string_view pattern, std::string_view text,
                    int64_t& steps) {
  // After the last star, and where it began to match: only that is ever tried
  // again.
  auto star = std::string_view{};
  auto from = std::string_view{};
  auto has_star = false;
  while (!text.empty()) {
    if (--steps < 0)
      return false;
    if (!pattern.empty() && pattern.front() == '*') {
      pattern.remove_prefix(1);
      star = pattern;
      from = text;
      has_star = true;
      continue;
    }
    auto before = pattern.size();
    auto taken = !pattern.empty() && takes(pattern, text.front());
    steps -= static_cast<int64_t>(before - pattern.size());
    if (taken) {
      text.remove_prefix(1);
      continue;
    }
    if (!has_star)
      return false;
    from.remove_prefix(1);
    text = from;
    pattern = star;
  }
  auto stars = std::min(pattern.find_first_not_of('*'), pattern.size());
  steps -= static_cast<int64_t>(stars);
  return stars == pattern.size();
}

} // namespace

bool bounded_glob::matches(std::string_view pattern, std::string_view text) {
  constexpr int64_t steps_per_byte = 16;
  if (exhausted())
    return false;
  steps_ += steps_per_byte * static_cast<int64_t>(text.size());
  return matches_within(pattern, text, steps_);
}

std::string_view fixed_prefix(std::string_view pattern) {
  return pattern.substr(
    0, std::min(pattern.find_first_of("*?[\\"), pattern.size()));
}

} // namespace covey::core
