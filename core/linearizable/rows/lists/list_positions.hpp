// Maps the indexes of a list to the positions that name its rows.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core::lists {

/// Positions ascend with the indexes. They are consecutive within a *run*, and
/// a *gap* of unused positions lies between two runs.
class list_positions {
public:
  /// The indexes from `begin` up to `end`.
  struct run {
    uint64_t begin = 0;
    uint64_t end = 0;
  };

  /// Whether the value of a list's head has gaps.
  static bool has_gaps(std::string_view value) {
    return value.size() > 2 * sizeof(uint64_t);
  }
  /// Reads the value of the head of a list of `size` elements. False if it is
  /// malformed.
  bool decode(std::string_view value, uint64_t size);
  std::string encode() const;

  /// The last run continues beyond the end of the list.
  uint64_t at(uint64_t index) const;
  size_t gaps() const {
    return gaps_.size();
  }
  /// The unused positions between `index - 1` and `index`.
  uint64_t gap_before(uint64_t index) const;
  run run_around(uint64_t index, uint64_t size) const;
  run shortest_run(uint64_t size) const;

  /// Adds `distance` to the positions of `x`, which lies within one run and has
  /// that much room.
  void slide(run x, int64_t distance, uint64_t size);
  /// The new element at `index` takes an unused position. Unless it is the
  /// first, a gap must precede the element that has that index so far.
  void insert(uint64_t index);
  /// The position of that element, which is neither the first nor the last,
  /// becomes a gap.
  void erase(uint64_t index);
  /// Keeps only these elements.
  void keep(run x);

private:
  struct gap {
    /// Of the element that follows. Never 0.
    uint64_t index = 0;
    uint64_t size = 0;
  };

  /// Moves all elements from `index` on.
  void widen(uint64_t index, int64_t distance);

  /// A new list can grow 2^63 times to either side.
  uint64_t first_ = uint64_t{1} << 63;
  /// In ascending order.
  std::vector<gap> gaps_;
};

} // namespace covey::core::lists
