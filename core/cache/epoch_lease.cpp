#include "covey/core/cache/epoch_lease.hpp"

#include <algorithm>
#include <functional>

namespace covey::core {

namespace {

constexpr uint64_t min_lease_us = 2'000'000;
constexpr uint64_t lease_us_per_member = 50'000;
constexpr uint64_t renewals_per_lease = 4;
/// For a lease that is about to end, or has ended.
constexpr uint64_t attempts_per_lease = 16;

} // namespace

uint64_t lease_duration_us(const epoch& x) {
  return std::max(min_lease_us, x.members.size() * lease_us_per_member);
}

uint64_t lease_wait_us(const epoch& x) {
  return lease_duration_us(x) / 8 * 9;
}

size_t confirmations_needed(const epoch& x) {
  auto voters = static_cast<size_t>(
    std::count_if(x.members.begin(), x.members.end(), votes));
  return std::max<size_t>(voters - voters / 2, 1);
}

bool epoch_lease::starts_round(const epoch& current, uint64_t now_us,
                               bool is_urgent) {
  auto duration_us = lease_duration_us(current);
  auto is_short = is_urgent || end_us_ < now_us + duration_us / 2;
  auto pause_us
    = duration_us / (is_short ? attempts_per_lease : renewals_per_lease);
  if (round_epoch_ == current.id && now_us < round_us_ + pause_us)
    return false;
  round_us_ = now_us;
  round_epoch_ = current.id;
  // Removed members must not accumulate.
  if (confirmed_us_.size() > current.members.size())
    confirmed_us_.clear();
  return true;
}

void epoch_lease::confirm(const epoch& current, const uuid& voter,
                          uint64_t asked_us) {
  auto& newest_us = confirmed_us_[voter];
  newest_us = std::max(newest_us, asked_us);
  auto duration_us = lease_duration_us(current);
  if (asked_us + duration_us <= end_us_)
    return;
  std::vector<uint64_t> times;
  for (const auto& m : current.members)
    if (auto i = confirmed_us_.find(m.id); votes(m) && i != confirmed_us_.end())
      times.push_back(i->second);
  auto needed = confirmations_needed(current);
  if (times.size() < needed)
    return;
  auto last = times.begin() + static_cast<ptrdiff_t>(needed - 1);
  std::nth_element(times.begin(), last, times.end(), std::greater<>{});
  end_us_ = std::max(end_us_, *last + duration_us);
}

} // namespace covey::core
