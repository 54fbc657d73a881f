// The two bounds with which commands select elements of a sorted set.

#pragma once

#include "covey/core/redis/linearizable/sorted_sets/with_set.hpp"

namespace covey::core::sorted_sets {

enum class bound_type : uint8_t { rank, score, lex };

class interval {
public:
  /// Returns an error, or nil. The texts must outlive this object.
  reply parse(bound_type type, std::string_view min, std::string_view max);
  /// The ranks of the elements within the bounds. With `reverse`, bounds that
  /// are ranks count from the highest score.
  rank_range ranks_in(sorted_set& set, bool reverse = false) const;

private:
  /// The type decides which fields are used.
  struct bound {
    int64_t rank = 0;
    double score = 0;
    /// Empty for "-" and "+".
    std::optional<std::string_view> member;
    /// The boundary lies after the elements that equal the bound.
    bool is_after = false;
  };

  static std::optional<bound> parse_bound(bound_type type,
                                          std::string_view text, bool is_max);
  /// The number of elements before the boundary.
  uint64_t rank_of(const bound& x, sorted_set& set) const;

  bound_type type_ = bound_type::rank;
  bound min_;
  bound max_;
};

} // namespace covey::core::sorted_sets
