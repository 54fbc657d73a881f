#include "covey/core/linearizable/splits/load_sampler.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

namespace covey::core {

namespace {

constexpr uint64_t load_second_us = 1'000'000;
constexpr uint64_t load_samples_per_second = 100;
/// Half of the least cost at which a partition splits, so that a short dip does
/// not start the ten seconds again.
constexpr uint32_t min_sampled_cost_us = 50'000;

} // namespace

uint32_t load_sampler::period::cost_us() const {
  return static_cast<uint32_t>(std::min(busy_us, elapsed_us) * load_second_us
                               / elapsed_us);
}

bool load_sampler::period::reaches(const split_limits& limits) const {
  return commands * 1000 >= limits.max_ops * (elapsed_us / 1000);
}

void load_sampler::note_command(std::string& head) {
  // Reservoir sampling: the nth command is chosen with a probability of 1/n.
  if (random_below(++item_commands_, random_) == 0)
    item_head_.swap(head);
  head.clear();
}

uint64_t load_sampler::note_item(uint64_t elapsed_us) {
  auto commands = std::exchange(item_commands_, 0);
  second_.busy_us += elapsed_us;
  second_.commands += commands;
  if (commands != 0 && !item_head_.empty())
    samples_.offer(
      item_head_, elapsed_us + commands,
      1 + std::max(last_weight_, second_.weight()) / load_samples_per_second);
  return commands;
}

void load_sampler::end_second(const split_settings& settings,
                              const period& second) {
  last_weight_ = second.weight();
  // A long operation or a pause ends several seconds at once.
  for (auto n
       = std::min<uint64_t>(second.elapsed_us / load_second_us, costs_.size());
       n > 0; --n)
    costs_.at(seconds_++ % costs_.size()) = second.cost_us();
  forbids_merge_
    = settings.limits.is_automatic
      && (second.cost_us() > max_merged_cost_us
          || period{second.elapsed_us, 0, second.commands * merge_load_divisor}
               .reaches(settings.limits));
  auto is_busy
    = settings.limits.is_automatic && settings.split == 0
      && (cost_us() >= min_sampled_cost_us || second.reaches(settings.limits));
  busy_ = {busy_.elapsed_us + second.elapsed_us, busy_.busy_us + second.busy_us,
           busy_.commands + second.commands};
  if (is_busy && busy_.elapsed_us < sustained_seconds * load_second_us)
    return;
  load_ = {};
  if (is_busy) {
    load_ = samples_.divide(settings.is_ordered);
    load_.cost_us = busy_.cost_us();
    load_.exceeds_ops = busy_.reaches(settings.limits);
  }
  busy_ = {};
  samples_.clear();
}

void load_sampler::follow(const split_settings& settings, uint64_t now_us) {
  if (range_ != settings.range) {
    *this = load_sampler{now_us};
    range_ = settings.range;
  }
  // The node must not find advice for the old range when the split ends.
  if (settings.split != 0)
    load_ = {};
  if (now_us < second_began_us_ + load_second_us)
    return;
  second_.elapsed_us = now_us - std::exchange(second_began_us_, now_us);
  end_second(settings, std::exchange(second_, {}));
}

bool load_sampler::is_due(uint64_t now_us) const {
  return now_us >= second_began_us_ + load_second_us
         && (cost_us() != 0 || last_weight_ != 0 || second_.weight() != 0);
}

uint32_t load_sampler::cost_us() const {
  return static_cast<uint32_t>(
    std::accumulate(costs_.begin(), costs_.end(), uint64_t{0})
    / std::clamp<uint64_t>(seconds_, 1, costs_.size()));
}

} // namespace covey::core
