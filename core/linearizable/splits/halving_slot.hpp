// The slot or key at which a partition's size or load is halved.

#pragma once

#include "covey/core/cluster/ring/key_span.hpp"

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

/// Keys in ascending order, each with the weight of the keys up to it.
using key_weights = std::vector<std::pair<std::string, uint64_t>>;

/// As `halving_slot`, but returns a `boundary_after`, or an empty string. It
/// prefers a short boundary near the middle, which keeps keys with a common
/// prefix together, such as those of one table.
std::string halving_key(key_weights weights, uint64_t min_percent);

} // namespace covey::core
