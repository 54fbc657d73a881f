// Which epoch.

#pragma once

#include <cstdint>
#include <tuple>

namespace covey::core {

struct epoch_id {
  uint64_t generation = 0;
  uint64_t number = 0;
};

inline bool operator==(const epoch_id& x, const epoch_id& y) {
  return x.generation == y.generation && x.number == y.number;
}
inline bool operator!=(const epoch_id& x, const epoch_id& y) {
  return !(x == y);
}
inline bool operator<(const epoch_id& x, const epoch_id& y) {
  return std::tie(x.generation, x.number) < std::tie(y.generation, y.number);
}

} // namespace covey::core
