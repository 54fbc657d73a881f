// Anti-entropy: a disk that turned out to be an old copy gets what it missed.

#include "covey/actors/repair/anti_entropy.hpp"

#include <algorithm>

namespace covey {

namespace {

constexpr uint64_t look_ms = 1'000;

} // namespace

/// A write that was acknowledged is at another home, whichever that is: so this
/// node has to be found equal with each of them, about all that it is a home
/// of, by comparisons that began after the doubt. Where there is no other home,
/// nothing more can be had. Who is only becoming a home has nothing that none
/// of the others has.
void anti_entropy_state::settle_doubt() {
  const uint64_t since_us = node->disk.doubted_since_us;
  if (since_us == 0 || now_ms() < doubt_looked_at_ms_ + look_ms)
    return;
  doubt_looked_at_ms_ = now_ms();
  // Who said so is a member, too.
  const auto& members = view->epoch().members;
  if (std::count_if(members.begin(), members.end(), core::votes) < 2
      || view->id().number < node->disk.doubted_before_epoch)
    return;
  for (const auto& [group, slots] : groups_)
    for (uint32_t s = 0; s < core::slot_count; ++s) {
      auto slot = static_cast<uint16_t>(s);
      auto list = slots->now->at(slot);
      for (uint32_t i = 0; list.is_home(node->self) && i < list.homes; ++i)
        if (list[i] != node->self && core::contains(list.before, i)
            && received.began_us(group, list[i], slot) <= since_us)
          return;
    }
  node->trust_disk();
}

/// Reads are refused until it is over: what comparisons are due is not waited
/// for, nor who is to begin them.
bool anti_entropy_state::begin_doubted() {
  const uint64_t since_us = node->disk.doubted_since_us;
  if (since_us == 0)
    return false;
  for (const auto& group : groups_)
    for (core::member_index m = 0; m < links_.size(); ++m) {
      if (m == node->self || !reachable(m))
        continue;
      group_and_peer x{group.first, m};
      auto& due = doubt_due_ms_[x];
      if (now_ms() < due)
        continue;
      due = now_ms() + config.retry_ms;
      std::vector<uint16_t> slots;
      for (auto slot : *shared_with(x))
        if (group.second->before->at(slot).is_home(m)
            && received.began_us(group.first, m, slot) <= since_us)
          slots.push_back(slot);
      if (slots.empty())
        continue;
      begin(x, reason::doubt, std::move(slots));
      return true;
    }
  return false;
}

} // namespace covey
