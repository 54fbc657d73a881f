#include "covey/core/leaderless/records/hybrid_clock.hpp"

#include <algorithm>
#include <limits>

namespace covey::core {

namespace {

uint64_t above(uint64_t stamp) {
  return stamp == std::numeric_limits<uint64_t>::max() ? stamp : stamp + 1;
}

} // namespace

uint64_t hybrid_clock::next(uint64_t now_us, uint64_t floor) {
  auto is_near = [&](uint64_t stamp) {
    return stamp <= now_us || stamp - now_us <= max_drift_us_;
  };
  // The wall clock was set back.
  if (!is_near(last_))
    last_ = 0;
  auto stamp = std::max({above(last_), above(floor), now_us});
  if (is_near(floor))
    last_ = stamp;
  return stamp;
}

uint64_t hybrid_clock::of(uint64_t asked_us, uint64_t now_us, uint64_t floor) {
  return std::max(above(floor), std::min(asked_us, now_us));
}

} // namespace covey::core
