#include "covey/core/runs/upkeep_schedule.hpp"

#include <algorithm>

namespace covey::core::runs {

uint64_t scrub_rate(uint64_t bytes, uint64_t interval_s) {
  constexpr uint64_t min_bytes_per_s = 1 << 20;
  return std::max(min_bytes_per_s,
                  (bytes + bytes / 4) / std::max<uint64_t>(interval_s, 1));
}

bool is_scrub_due(uint64_t age_s, uint64_t bytes, uint64_t interval_s) {
  return interval_s != 0
         && age_s + bytes / scrub_rate(bytes, interval_s) >= interval_s;
}

bool is_erasure_due(uint64_t age_s, uint64_t interval_s, uint64_t salt) {
  auto eighth = interval_s / 8;
  return interval_s != 0 && age_s + eighth + salt % (eighth + 1) >= interval_s;
}

} // namespace covey::core::runs
