#include "covey/core/consensus/split/load_sampler.hpp"

#include "covey/core/consensus/split/halving_slot.hpp"

#include <map>

namespace covey::core {

namespace {

constexpr uint64_t load_samples_per_second = 100;
constexpr size_t max_load_samples = 2000;
constexpr uint64_t min_load_percent = 25;

} // namespace

void load_sampler::note_command(uint32_t slot) {
  if (++commands_ < next_sample_ || !range_.has(slot)
      || samples_.size() >= max_load_samples)
    return;
  // A fixed step could always meet the same key of a client that cycles.
  next_sample_
    = commands_ + 1
      + (commands_ * 0x9e3779b97f4a7c15 >> 40) % (2 * commands_per_sample_);
  samples_.push_back(slot);
}

void load_sampler::follow(const split_settings& settings, uint64_t now_ms) {
  auto elapsed_ms = now_ms - second_began_ms_;
  if (elapsed_ms < 1000 && range_ == settings.range)
    return;
  auto is_busy = settings.limits.is_automatic && range_ == settings.range
                 && commands_ * 1000 >= settings.limits.max_ops * elapsed_ms;
  range_ = settings.range;
  commands_per_sample_ = 1 + commands_ / load_samples_per_second;
  second_began_ms_ = now_ms;
  commands_ = next_sample_ = 0;
  if (is_busy && ++busy_seconds_ < sustained_seconds)
    return;
  std::map<uint32_t, uint64_t> counts;
  for (auto slot : std::exchange(samples_, {}))
    ++counts[slot];
  advice_ = is_busy
              ? halving_slot({counts.begin(), counts.end()}, min_load_percent)
              : 0;
  busy_seconds_ = 0;
}

} // namespace covey::core
