// Versions of the keys of a linearizable keyspace.

#pragma once

#include <cstdint>
#include <tuple>

namespace covey::core {

/// Identifies one write. A later write of the same key has a greater
/// version, so a version also serves as a fencing token. All zero: no value.
struct write_version {
  /// Increases when the partition is recreated or recovers from data loss.
  uint64_t era = 0;
  uint64_t counter = 0;

  explicit operator bool() const {
    return era != 0;
  }
};

inline bool operator==(const write_version& x, const write_version& y) {
  return x.era == y.era && x.counter == y.counter;
}
inline bool operator!=(const write_version& x, const write_version& y) {
  return !(x == y);
}
inline bool operator<(const write_version& x, const write_version& y) {
  return std::tie(x.era, x.counter) < std::tie(y.era, y.counter);
}

} // namespace covey::core
