// Who decides on which epoch in tests of Paxos.

#pragma once

#include "covey/core/cluster/changes/paxos.hpp"

#include <vector>

namespace covey::core::test {

inline constexpr epoch_id next{1, 2};

inline uuid node(uint64_t i) {
  return {7, i + 1};
}

inline std::vector<uuid> nodes(uint64_t n) {
  std::vector<uuid> result;
  for (uint64_t i = 0; i < n; ++i)
    result.push_back(node(i));
  return result;
}

} // namespace covey::core::test
