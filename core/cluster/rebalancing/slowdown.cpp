#include "covey/core/cluster/rebalancing/slowdown.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// Weight of a period in what is usual: one part in so many. What is quicker
/// counts more, since a burst of requests is no measure for those after it.
constexpr uint64_t quicker = 4;
constexpr uint64_t slower = 16;
/// About the least rate requests are as quick as they can be beside a move. If
/// they are slow then for some minutes, it is for another reason.
constexpr uint64_t at_least_rate = 256;

uint64_t towards(uint64_t from, uint64_t to, uint64_t part) {
  return to > from ? from + (to - from) / part : from - (from - to) / part;
}

} // namespace

void slowdown::begin(uint64_t now_us, uint64_t copied) {
  times_ = {};
  since_us_ = now_us;
  copied_ = copied;
}

void slowdown::learn(uint64_t copied_per_s) {
  // A stall of the machine counts as no more than a slow second.
  auto seen = std::min(p99_us_, 2 * usual_us_);
  if (usual_us_ == 0)
    usual_us_ = p99_us_;
  else if (copied_per_s <= least_per_s_ / 16)
    usual_us_ = towards(usual_us_, seen, seen < usual_us_ ? quicker : slower);
  else if (copied_per_s <= 2 * least_per_s_)
    usual_us_ = towards(usual_us_, seen, at_least_rate);
}

bool slowdown::tick(uint64_t now_us, uint64_t copied) {
  auto passed_us = now_us - since_us_;
  // Also once the clock was set back.
  if (passed_us > max_period_us) {
    begin(now_us, copied);
    return false;
  }
  auto p99 = times_.p99_us();
  if (passed_us < period_us || !p99)
    return false;
  p99_us_ = *p99;
  auto copied_per_s = (copied - copied_) * 1'000'000 / passed_us;
  begin(now_us, copied);
  auto slow = copied_per_s > least_per_s_ / 16 && usual_us_ != 0
              && p99_us_ > 2 * usual_us_;
  learn(copied_per_s);
  return slow;
}

} // namespace covey::core
