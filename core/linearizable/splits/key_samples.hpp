// A weighted sample of the keys that a partition's requests use.

#pragma once

#include "covey/core/cluster/ring/partition_layout.hpp"

#include <utility>
#include <vector>

namespace covey::core {

/// Advances `state`, a linear congruential generator with Knuth's constants.
/// `bound` is at most 2^32.
inline uint64_t random_below(uint64_t bound, uint64_t& state) {
  state = state * 6364136223846793005U + 1442695040888963407U;
  return (state >> 32) * bound >> 32;
}

/// Each unit of weight is equally likely to be sampled, so a few expensive
/// requests are not lost among many cheap ones.
class key_samples {
public:
  /// Keeps the head row about once in `interval` units of weight, which is not
  /// 0. It takes time in proportion to `weight / interval`.
  void offer(std::string_view head, uint64_t weight, uint64_t interval);
  /// Sets only the advice or the hot key, and neither without samples.
  sustained_load divide(bool is_ordered) const;
  void clear() {
    samples_.clear();
  }

private:
  /// Heads, each with the weight that it stands for.
  std::vector<std::pair<std::string, uint64_t>> samples_;
  /// The weight until the next sample.
  uint64_t gap_ = 0;
  uint64_t random_ = 0;
};

} // namespace covey::core
