// A slot of one replication group: what homes have, move and compare.

#pragma once

#include <cstdint>
#include <tuple>

namespace covey::core {

struct group_slot {
  uint32_t group = 0;
  uint16_t slot = 0;
};

inline bool operator<(const group_slot& x, const group_slot& y) {
  return std::tie(x.group, x.slot) < std::tie(y.group, y.slot);
}
inline bool operator==(const group_slot& x, const group_slot& y) {
  return x.group == y.group && x.slot == y.slot;
}

} // namespace covey::core
