#include "covey/core/cluster/gossip/copy_check.hpp"

#include <algorithm>

namespace covey::core {

void copy_check::confirm(const uuid& member, const epoch_id& its_epoch) {
  confirmed_.insert(member);
  newest_epoch_ = std::max(newest_epoch_, its_epoch);
}

std::vector<member_index> copy_check::needed(const epoch& current) const {
  auto is_abandoned = lost_members(current);
  for (const auto& change : current.changes)
    if (auto m = given_up(current, change))
      is_abandoned[*m] = true;
  std::vector<member_index> result;
  for (member_index m = 0; m < current.members.size(); ++m)
    if (m != self_ && votes(current.members[m]) && !is_abandoned[m])
      result.push_back(m);
  return result;
}

std::vector<member_index> copy_check::awaited(const epoch& current) const {
  std::vector<member_index> result;
  for (auto m : needed(current))
    if (confirmed_.count(current.members[m].id) == 0)
      result.push_back(m);
  return result;
}

bool copy_check::is_complete(
  const epoch& current, const std::function<bool(member_index)>& is_connected,
  uint64_t now_ms) {
  auto is_confirmed = !(current.id < newest_epoch_) && awaited(current).empty();
  auto members = needed(current);
  if (!was_running_ || members.empty())
    return is_confirmed;
  if (!is_confirmed
      || !std::all_of(members.begin(), members.end(), is_connected)) {
    settling_since_ms_.reset();
    return false;
  }
  settling_since_ms_ = settling_since_ms_.value_or(now_ms);
  return now_ms >= *settling_since_ms_ + settling_ms;
}

} // namespace covey::core
