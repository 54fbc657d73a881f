#include "covey/core/cluster/rebalancing/copy_pace.hpp"

#include <algorithm>

namespace covey::core {

void copy_pace::limit(uint64_t least, uint64_t most) {
  most_ = most;
  least_ = std::min(least, most);
  rate_ = std::clamp(rate_, least_, most_);
}

void copy_pace::asked(uint64_t now_ms) {
  if (!beside_requests(now_ms)) {
    rate_ = least_;
    raised_ms_ = now_ms;
    lower_from_ms_ = now_ms;
  }
  asked_ = true;
  asked_ms_ = now_ms;
}

void copy_pace::slowed(uint64_t now_ms) {
  asked(now_ms);
  if (now_ms < lower_from_ms_)
    return;
  rate_ = std::max(least_, rate_ / 2);
  lower_from_ms_ = raised_ms_ = now_ms + effect_ms;
}

uint64_t copy_pace::rate(uint64_t now_ms) {
  if (!beside_requests(now_ms))
    return most_;
  if (now_ms > raised_ms_) {
    rate_ = std::min(most_, rate_ + least_ * (now_ms - raised_ms_) / growth_ms);
    raised_ms_ = now_ms;
  }
  return rate_;
}

} // namespace covey::core
