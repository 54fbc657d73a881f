// The slot at which a partition's size or load is halved.

#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

namespace covey::core {

/// Slots in ascending order, each once, with their weights.
using slot_weights = std::vector<std::pair<uint32_t, uint64_t>>;

/// Returns the first slot of the upper side, or 0 if the smaller side would
/// have less than `min_percent` of the weight. A partition is therefore not
/// split again and again around one large or busy slot.
inline uint32_t halving_slot(const slot_weights& weights,
                             uint64_t min_percent) {
  uint64_t total = 0;
  for (const auto& [slot, weight] : weights)
    total += weight;
  uint32_t result = 0;
  uint64_t best = 0;
  uint64_t below = 0;
  for (const auto& [slot, weight] : weights) {
    if (auto smaller = std::min(below, total - below); smaller > best) {
      best = smaller;
      result = slot;
    }
    below += weight;
  }
  return best * 100 >= total * min_percent ? result : 0;
}

} // namespace covey::core
