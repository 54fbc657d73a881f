#include "covey/core/flow/request_sampler.hpp"

#include "covey/core/base/hash.hpp"

namespace covey::core {

double request_sampler::weigh_candidate(uint64_t size, bool is_certain,
                                        uint64_t now_us) {
  if (now_us >= period_end_us_)
    begin_period(now_us);
  if (is_certain || size > open_interval_) {
    // A few long requests must not make the samples of the others rare.
    period_size_ += open_interval_;
    count_sample();
    return 1;
  }
  // A request may reach into the next interval, and have its sample too.
  uint64_t represented = 0;
  while (gap_ <= size) {
    represented += open_interval_;
    count_sample();
    next_interval();
  }
  gap_ -= size;
  period_size_ += represented;
  return static_cast<double>(represented) / static_cast<double>(size);
}

void request_sampler::begin_period(uint64_t now_us) {
  auto periods = 1 + (now_us - period_end_us_) / period_us;
  interval_ = 1 + period_size_ / periods / samples_per_level;
  period_end_us_ = now_us + period_us;
  period_size_ = gap_ = rest_ = 0;
  level_samples_ = 0;
  next_interval();
}

void request_sampler::next_interval() {
  random_ = hash64({}, random_ + 1);
  open_interval_ = interval_;
  auto position = 1 + random_ % interval_;
  gap_ += rest_ + position;
  rest_ = interval_ - position;
}

void request_sampler::count_sample() {
  constexpr uint64_t max_interval = uint64_t{1} << 32;
  if (++level_samples_ < samples_per_level)
    return;
  level_samples_ = 0;
  interval_ = std::min(2 * interval_, max_interval);
}

} // namespace covey::core
