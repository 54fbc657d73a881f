#include "covey/core/cluster/gossip/delay_meters.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

/// About the longest round trip between two data centres on earth.
constexpr uint64_t max_distance_ms = 300;

} // namespace

void recent_delays::add(uint64_t delay_ms, uint64_t now_ms) {
  samples_.at(next_) = {delay_ms, now_ms};
  next_ = (next_ + 1) % samples_.size();
}

uint64_t recent_delays::typical_ms(uint64_t now_ms) const {
  std::array<uint64_t, std::tuple_size_v<decltype(samples_)>> delays{};
  std::transform(samples_.begin(), samples_.end(), delays.begin(),
                 [now_ms](const sample& x) {
                   return now_ms < x.at_ms + memory_ms ? x.delay_ms : 0;
                 });
  auto* median = delays.begin() + delays.size() / 2;
  std::nth_element(delays.begin(), median, delays.end());
  return *median;
}

void job_meter::end(uint64_t began_ms, uint64_t now_ms) {
  auto i = std::find(running_.begin(), running_.end(), began_ms);
  COVEY_CHECK(i != running_.end());
  running_.erase(i);
  // Jobs that have waited for the same pause of the disk count as one.
  if (began_ms < sampled_ms_)
    return;
  finished_.add(now_ms - std::min(now_ms, began_ms), now_ms);
  sampled_ms_ = now_ms;
}

uint64_t job_meter::oldest_ms(uint64_t now_ms) const {
  auto i = std::min_element(running_.begin(), running_.end());
  return i != running_.end() && *i < now_ms ? now_ms - *i : 0;
}

uint64_t job_meter::delay_ms(uint64_t now_ms) const {
  return std::max(oldest_ms(now_ms), finished_.typical_ms(now_ms));
}

uint64_t lateness_meter::tick(uint64_t now_ms) {
  auto due_ms = std::exchange(ticked_ms_, now_ms).value_or(now_ms) + period_ms_;
  worst_ms_ = std::max(worst_ms_, now_ms - std::min(now_ms, due_ms));
  if (now_ms >= second_ends_ms_) {
    seconds_.add(std::exchange(worst_ms_, 0), now_ms);
    second_ends_ms_ = now_ms + 1000;
  }
  return seconds_.typical_ms(now_ms);
}

uint64_t network_delay_ms(const std::vector<peer_round_trip>& peers,
                          size_t voters) {
  auto needed = voters / 2;
  if (needed == 0 || peers.size() < needed)
    return 0;
  std::vector<uint64_t> delays;
  delays.reserve(peers.size());
  for (const auto& x : peers)
    delays.push_back(
      x.ms - std::min(x.ms, x.is_in_other_data_centre ? max_distance_ms : 0));
  auto last = delays.begin() + static_cast<ptrdiff_t>(needed - 1);
  std::nth_element(delays.begin(), last, delays.end());
  return *last;
}

} // namespace covey::core
