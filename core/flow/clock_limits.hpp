// What time it is where the clocks of some machines are wrong.

#pragma once

#include <cstdint>
#include <vector>

namespace covey::core {

/// Clocks are told by how many microseconds they are ahead of one that counts
/// on whatever is set (node_context::wall_us).
struct clock_range {
  int64_t least_us = 0;
  int64_t most_us = 0;

  /// What may be and is nearest to `us`: no more is held against a clock than
  /// is proven.
  int64_t nearest(int64_t us) const;
};

/// What the clocks of other machines leave for ours.
struct clock_limits {
  static constexpr int64_t none = int64_t{1} << 62;

  /// Most clocks, ours counted, contradict ours below and above these.
  clock_range ours{-none, none};
  /// Half of them do below and above these.
  clock_range half{-none, none};

  /// The time to go by: ours, unless most others contradict it by more than
  /// `drift_us`; then the nearest that they do not contradict.
  int64_t time(int64_t ours_us, int64_t drift_us) const;
  /// The lower and the upper median of all clocks. They differ if the number of
  /// clocks is even, since nobody can tell which of two clocks is right.
  int64_t earliest(int64_t ours_us) const;
  int64_t latest(int64_t ours_us) const;
};

/// `others`: one for each other machine whose clock is known.
clock_limits limits_of(std::vector<int64_t> others);

} // namespace covey::core
