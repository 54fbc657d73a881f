#include "covey/actors/node/latency_publisher.hpp"

namespace covey {

void latency_publisher::tick(uint64_t now_us, node_counters& counters,
                             move_signals& moves) {
  count_slow_period(slowdown_.tick(now_us, moves.carried), now_us,
                    moves.slowed);
  auto has_enough = samples_ >= core::usual_latency::min_samples;
  if (has_enough || now_us > sampled_us_ + core::slowdown::max_period_us) {
    is_idle_ = !has_enough;
    samples_ = 0;
    sampled_us_ = now_us;
  }
  // The node reports the highest p99 of its workers, so the last value of an
  // idle worker would hide the current values of the others.
  counters.p99_us = is_idle_ ? 0 : slowdown_.p99_us();
  counters.usual_p99_us = slowdown_.usual_us();
}

void latency_publisher::count_slow_period(bool is_slow, uint64_t now_us,
                                          std::atomic<uint32_t>& count) {
  auto seen = slow_periods_;
  // The exchange fails if another worker has counted since the last tick.
  if (is_slow && now_us >= counted_us_ + core::slowdown::period_us)
    count.compare_exchange_strong(seen, seen + 1);
  if (auto current = count.load(); current != slow_periods_) {
    slow_periods_ = current;
    counted_us_ = now_us;
  }
}

} // namespace covey
