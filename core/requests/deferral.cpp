#include "covey/core/requests/deferral.hpp"

#include <algorithm>

namespace covey::core {

home_set deferrable_replicas(const requirement& need, const home_order& order,
                             const write_latencies& latency_us,
                             uint64_t max_latency_us) {
  auto needed = need.choose(order);
  if (needed == 0 || !need.overlaps_itself())
    return 0;
  home_set spare = 0;
  uint64_t slowest_needed = 0;
  uint64_t fastest_spare = max_latency_us;
  for (auto i : order) {
    if (contains(needed, i)) {
      slowest_needed = std::max(slowest_needed, latency_us[i]);
    } else {
      spare |= only(i);
      fastest_spare = std::min(fastest_spare, latency_us[i]);
    }
  }
  auto limit_us = std::min(fastest_spare + fastest_spare / 2, max_latency_us);
  return fastest_spare != 0 && slowest_needed <= limit_us ? spare : 0;
}

} // namespace covey::core
