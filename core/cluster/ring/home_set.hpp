// Sets of places in a preference list.

#pragma once

#include <cstdint>

namespace covey::core {

/// A set of homes, by their place in the preference list: bit i is home i.
using home_set = uint32_t;

/// The set that has one home.
constexpr home_set only(uint32_t home) {
  return home_set{1} << home;
}

/// The set of the first `n` homes.
constexpr home_set first_homes(uint32_t n) {
  return only(n) - 1;
}

constexpr bool contains(home_set x, uint32_t home) {
  return (x & only(home)) != 0;
}

inline uint32_t count(home_set x) {
  // For the few bits of a set, this beats the library's popcount function.
  uint32_t result = 0;
  for (; x != 0; x &= x - 1)
    ++result;
  return result;
}

} // namespace covey::core
