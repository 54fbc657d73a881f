#include "covey/core/redis/linearizable/sorted_sets/intervals.hpp"

#include <algorithm>
#include <cmath>

namespace covey::core::sorted_sets {

namespace {

/// `rank` is less than the size of the set.
element element_at(sorted_set& set, uint64_t rank) {
  auto found = set.read({rank, rank + 1});
  return found.empty() ? element{} : std::move(found.front());
}

/// The number of members that are less than `member`.
uint64_t lex_rank(sorted_set& set, std::string_view member) {
  auto lowest = element_at(set, 0).score;
  if (set.rank_after(lowest) == set.size())
    return set.rank(lowest, member);
  // Redis leaves the result open if the scores differ, but it gives the obvious
  // one as long as the members ascend with their scores.
  rank_range open{0, set.size()};
  while (open.size() > 0) {
    auto middle = open.first + open.size() / 2;
    if (element_at(set, middle).member < member)
      open.first = middle + 1;
    else
      open.end = middle;
  }
  return open.first;
}

} // namespace

std::optional<interval::bound>
interval::parse_bound(bound_type type, std::string_view text, bool is_max) {
  bound result;
  auto is_exclusive = !text.empty() && text[0] == '(';
  result.is_after = is_max != is_exclusive;
  if (type == bound_type::rank) {
    auto rank = to_integer(text);
    if (!rank)
      return std::nullopt;
    result.rank = *rank;
  } else if (type == bound_type::score) {
    // Redis is more lenient here than with scores: an empty text is 0.
    char* end = nullptr;
    std::string number{text.substr(is_exclusive ? 1 : 0)};
    result.score = std::strtod(number.c_str(), &end);
    if (*end != '\0' || std::isnan(result.score))
      return std::nullopt;
  } else if (text == "-" || text == "+") {
    result.is_after = text == "+";
  } else if (is_exclusive || text.substr(0, 1) == "[") {
    result.member = text.substr(1);
  } else {
    return std::nullopt;
  }
  return result;
}

reply interval::parse(bound_type type, std::string_view min,
                      std::string_view max) {
  auto low = parse_bound(type, min, false);
  auto high = parse_bound(type, max, true);
  if (!low || !high)
    return reply::error(type == bound_type::rank ? not_an_integer
                        : type == bound_type::score
                          ? "ERR min or max is not a float"
                          : "ERR min or max not valid string range item");
  type_ = type;
  min_ = *low;
  max_ = *high;
  return {};
}

uint64_t interval::rank_of(const bound& x, sorted_set& set) const {
  if (type_ == bound_type::rank) {
    auto size = static_cast<int64_t>(set.size());
    auto rank = x.rank < 0 ? x.rank + size : std::min(x.rank, size);
    return static_cast<uint64_t>(
      std::clamp<int64_t>(rank + (x.is_after ? 1 : 0), 0, size));
  }
  if (type_ == bound_type::score)
    return x.is_after ? set.rank_after(x.score) : set.rank(x.score);
  if (!x.member)
    return x.is_after ? set.size() : 0;
  return lex_rank(set, std::string{*x.member}.append(x.is_after ? 1 : 0, '\0'));
}

rank_range interval::ranks_in(sorted_set& set, bool reverse) const {
  auto size = set.size();
  if (size == 0)
    return {};
  // Only a damaged index can give a rank above the size.
  auto end = std::min(rank_of(max_, set), size);
  auto first = std::min(rank_of(min_, set), end);
  if (reverse && type_ == bound_type::rank)
    return {size - end, size - first};
  return {first, end};
}

} // namespace covey::core::sorted_sets
