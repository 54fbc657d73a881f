#include "covey/actors/node/member_clocks.hpp"

#include <algorithm>

namespace covey {

void member_clocks::measured(core::member_index m,
                             const core::clock_range& clock) {
  known_[m].least_us = clock.least_us;
  known_[m].most_us = clock.most_us;
}

int64_t member_clocks::ahead_of(int64_t time_us, core::member_index m) const {
  return of(m).nearest(time_us) - time_us;
}

int64_t member_clocks::latest(int64_t ours_us) const {
  if (is_planted(planted_.load(), planted_bug::trust_slow_clock))
    return earliest(ours_us);
  return limits().latest(ours_us);
}

void member_clocks::judge(const std::vector<core::member_index>& others,
                          int64_t ours_us, const clock_fallback& fallback) {
  std::vector<core::member_index> measured;
  std::vector<int64_t> clocks;
  for (auto m : others)
    if (known_[m].most_us != core::clock_limits::none) {
      measured.push_back(m);
      clocks.push_back(of(m).nearest(ours_us));
    }
  auto limits = core::limits_of(clocks);
  least_us_ = limits.ours.least_us;
  most_us_ = limits.ours.most_us;
  half_least_us_ = limits.half.least_us;
  half_most_us_ = limits.half.most_us;
  for (auto m : measured)
    known_[m].is_judged = true;
  // This node's own clock completes the majority.
  auto has_majority = [this](const std::vector<core::member_index>& members) {
    auto judged = std::count_if(members.begin(), members.end(), [this](auto m) {
      return known_[m].is_judged.load();
    });
    return 2 * static_cast<size_t>(judged) >= members.size();
  };
  has_waited_ = has_waited_ || fallback.has_waited;
  most_known_ = has_majority(others)
                || (fallback.has_waited && has_majority(fallback.replicas));
  agree_
    = most_known_ && std::none_of(clocks.begin(), clocks.end(), [&](int64_t x) {
        return is_off(x - ours_us);
      });
}

} // namespace covey
