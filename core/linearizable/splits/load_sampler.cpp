#include "covey/core/linearizable/splits/load_sampler.hpp"

#include "covey/core/linearizable/rows/row_format.hpp"
#include "covey/core/linearizable/splits/halving_slot.hpp"

#include <map>

namespace covey::core {

namespace {

constexpr uint64_t load_samples_per_second = 100;
constexpr size_t max_load_samples = 2000;
constexpr uint64_t min_load_percent = 25;

split_advice halve_load(const std::vector<std::string>& heads,
                        bool is_ordered) {
  std::map<uint32_t, uint64_t> slots;
  std::map<std::string, uint64_t> keys;
  for (const auto& head : heads)
    if (is_ordered)
      ++keys[std::string{row_key::key_at(row_key::place_of_head(head))}];
    else
      ++slots[row_key::slot_of_head(head)];
  return {halving_slot({slots.begin(), slots.end()}, min_load_percent), true,
          halving_key({keys.begin(), keys.end()}, min_load_percent)};
}

} // namespace

void load_sampler::note_command(std::string_view head) {
  if (++commands_ < next_sample_ || head.empty()
      || samples_.size() >= max_load_samples)
    return;
  // A fixed step could always meet the same key of a client that cycles.
  next_sample_
    = commands_ + 1
      + (commands_ * 0x9e3779b97f4a7c15 >> 40) % (2 * commands_per_sample_);
  samples_.emplace_back(head.substr(0, max_boundary_bytes));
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
  advice_
    = is_busy ? halve_load(samples_, settings.is_ordered) : split_advice{};
  samples_.clear();
  busy_seconds_ = 0;
}

} // namespace covey::core
