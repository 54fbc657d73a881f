// Sets of places in a preference list.

#pragma once

#include <cstdint>

namespace covey::core {

/// A set of homes, by their place in the preference list: bit i is home i.
using home_set = uint32_t;

/// The places in a set, in ascending order, for a range-based `for`.
class places_in {
public:
  explicit places_in(home_set x) : rest_(x) {}

  places_in begin() const {
    return *this;
  }
  static places_in end() {
    return places_in{0};
  }
  uint8_t operator*() const {
    return static_cast<uint8_t>(__builtin_ctz(rest_));
  }
  void operator++() {
    rest_ &= rest_ - 1;
  }
  bool operator!=(const places_in& other) const {
    return rest_ != other.rest_;
  }

private:
  home_set rest_;
};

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
