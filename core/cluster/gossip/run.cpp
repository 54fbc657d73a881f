#include "covey/core/cluster/gossip/run.hpp"

namespace covey::core {

namespace {

/// A process that ends at once may be started more than once a second.
constexpr uint64_t quick_restarts = 60;
/// Nodes of 0.1.0 refuse runs that are more than a year ahead of their clock:
/// some 6,000 starts with a wrong clock come that far.
constexpr uint64_t max_step = 10'000;

} // namespace

uint64_t next_run(uint64_t previous, uint64_t now_s, uint64_t random) {
  // Any other copy of the disk was started at another time.
  if (now_s > previous && is_plausible_run(now_s))
    return now_s;
  if (previous <= now_s + quick_restarts)
    return previous + 1;
  return previous + 1 + random % max_step;
}

} // namespace covey::core
