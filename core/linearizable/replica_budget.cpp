#include "covey/core/linearizable/replica_budget.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

constexpr uint64_t min_retained_per_replica = 64 << 10;

} // namespace

void replica_budget::note_snapshot_page(uint64_t bytes, uint64_t bytes_per_s,
                                        uint64_t now_us) {
  auto cost_us = bytes * 1'000'000 / std::max<uint64_t>(bytes_per_s, 1);
  auto earliest_us = now_us - std::min(now_us, max_saved_us);
  auto before = next_page_us_.load();
  while (!next_page_us_.compare_exchange_weak(
    before, std::max(before, earliest_us) + cost_us)) {
  }
}

void log_retention::report(uint64_t bytes) {
  // Unsigned addition wraps around, so this also subtracts.
  if (bytes != reported_)
    budget_.retained_bytes += bytes - std::exchange(reported_, bytes);
}

bool log_retention::adjust() {
  auto total = budget_.retained_bytes.load();
  auto next = per_replica_;
  if (total > limit_)
    next
      = std::max(next - next / 8, std::min(min_retained_per_replica, limit_));
  else if (total < limit_ / 2)
    next = std::min(next + next / 8, limit_);
  return std::exchange(per_replica_, next) != next;
}

} // namespace covey::core
