#include "covey/core/flow/clock_limits.hpp"

#include <algorithm>
#include <cstdlib>

namespace covey::core {

int64_t clock_range::nearest(int64_t us) const {
  // Not std::clamp: both may be read while they change.
  return us < least_us ? least_us : std::min(us, most_us);
}

int64_t clock_limits::time(int64_t ours_us, int64_t drift_us) const {
  auto nearest = ours.nearest(ours_us);
  return std::abs(ours_us - nearest) <= drift_us ? ours_us : nearest;
}

int64_t clock_limits::earliest(int64_t ours_us) const {
  return std::min(ours.nearest(ours_us), half.most_us);
}

int64_t clock_limits::latest(int64_t ours_us) const {
  return std::max(ours.nearest(ours_us), half.least_us);
}

clock_limits limits_of(std::vector<int64_t> others) {
  std::sort(others.begin(), others.end());
  auto n = others.size();
  // With ours there are n + 1. Below others[n / 2 - 1] more than half of them
  // are later than ours, and beyond its counterpart more than half are earlier.
  clock_limits result;
  if (n < 1)
    return result;
  if (n > 1)
    result.ours = {others[n / 2 - 1], others[n - n / 2]};
  result.half = {others[(n - 1) / 2], others[n / 2]};
  return result;
}

} // namespace covey::core
