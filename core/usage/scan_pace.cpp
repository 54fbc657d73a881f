#include "covey/core/usage/scan_pace.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr uint64_t scan_second_us = 1'000'000;

} // namespace

bool scan_pace::is_due(uint64_t now_us, bool is_urgent) {
  // A node that has just started has other data to read.
  constexpr uint64_t first_rest_us = 600 * scan_second_us;
  if (rests_until_us_ == 0)
    rests_until_us_ = now_us + first_rest_us;
  is_urgent_ = is_urgent;
  return is_enabled() && now_us >= paid_until_us_
         && (is_urgent || now_us >= rests_until_us_);
}

void scan_pace::finish(const scan_step& x, uint64_t now_us) {
  constexpr uint64_t recount_slowdown = 32;
  constexpr uint64_t max_burst_us = 200'000;
  constexpr uint64_t retry_us = 5 * scan_second_us;
  constexpr uint64_t rest_us = scan_second_us * 3600 * 6;
  paid_until_us_
    = std::max(paid_until_us_, now_us - std::min(now_us, max_burst_us))
      + x.work * (is_urgent_ ? 1 : recount_slowdown) * scan_second_us
          / work_per_s_;
  if (x.has_failed)
    paid_until_us_ = std::max(paid_until_us_, now_us + retry_us);
  else if (x.ends_pass && !is_urgent_)
    rests_until_us_ = now_us + rest_us;
}

} // namespace covey::core
