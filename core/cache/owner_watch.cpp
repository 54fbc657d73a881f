#include "covey/core/cache/owner_watch.hpp"

#include "covey/core/cache/epoch_lease.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

/// A longer time between two calls was a pause of this node.
constexpr uint64_t max_watch_step_us = 200'000;
/// The nodes of a cluster do not all start at the same moment.
constexpr uint64_t first_contact_us = 10'000'000;
/// Members take turns, so that their proposals do not compete.
constexpr uint64_t proposal_turn_us = 200'000;
constexpr uint64_t max_proposal_turns = 3;
/// Any further epoch ends the consent to a forced recovery of partitions.
constexpr uint64_t recovery_time_us = 60'000'000;

bool consents_to_recovery(const epoch& x) {
  return std::any_of(x.keyspaces.begin(), x.keyspaces.end(),
                     [&x](const keyspace& ks) {
                       return ks.recovery_era == x.id.number;
                     });
}

} // namespace

void owner_watch::advance(const epoch& current, uint64_t now_us,
                          bool has_lease) {
  auto elapsed_us = now_us - std::exchange(now_us_, now_us);
  has_lease_ = has_lease;
  running_us_ += std::min(elapsed_us, max_watch_step_us);
  // The epoch that a node starts with may be from a recovery long ago.
  if (auto old = std::exchange(epoch_, current.id); old != current.id)
    resume_at_us_ = consents_to_recovery(current)
                        && (old.number != 0 || !current.changes.empty())
                      ? now_us + recovery_time_us
                      : 0;
  contacts_.resize(current.members.size());
  for (size_t m = 0; m < contacts_.size(); ++m)
    if (contacts_[m].id != current.members[m].id)
      contacts_[m] = {current.members[m].id, running_us_};
    else if (!has_lease || m == self_)
      contacts_[m].heard_us = running_us_;
}

void owner_watch::heard_from(member_index m) {
  if (m < contacts_.size())
    contacts_[m] = {contacts_[m].id, running_us_, true};
}

uint64_t owner_watch::silence_us(member_index m) const {
  return running_us_ - contacts_.at(m).heard_us;
}

bool owner_watch::has_failed(const epoch& current, member_index m,
                             health state) const {
  // Two members that cannot reach each other must not suspend each other.
  auto needed = current.members[self_].is_cache_suspended ? health::down
                                                          : health::suspect;
  return state >= needed
         && silence_us(m)
              >= lease_duration_us(current) / 2
                   + (contacts_[m].was_heard || state == health::down
                        ? 0
                        : first_contact_us);
}

std::optional<suspend_cache_owners> owner_watch::decide(const epoch& current,
                                                        const conditions& now) {
  if (!has_lease_ || current.members[self_].state == member_state::removed
      || now_us_ < resume_at_us_)
    return std::nullopt;
  suspend_cache_owners result{current.id};
  auto is_suspended = current.members[self_].is_cache_suspended;
  auto is_slow = [&now](member_index m) {
    return now.is_slow && now.is_slow(m);
  };
  // Only a member that keeps serving takes the slots of a slow one.
  auto replaces_slow = !is_suspended && !is_slow(self_);
  size_t others = 0;
  size_t healthy = 0;
  uint64_t turn = 0;
  for (member_index m = 0; m < current.members.size(); ++m) {
    const auto& x = current.members[m];
    if (m == self_ || x.state == member_state::removed || x.is_cache_suspended)
      continue;
    auto state = now.health_of(m);
    // A member that is down must not keep this node from resuming.
    others += state != health::down ? 1 : 0;
    if (has_failed(current, m, state) || (replaces_slow && is_slow(m))) {
      result.members.push_back(m);
    } else if (state == health::up
               && silence_us(m) < lease_duration_us(current) / 2) {
      ++healthy;
      turn += m < self_ ? 1 : 0;
    }
  }
  if (result.members.empty())
    healthy_us_ = now_us_;
  if (is_suspended && now.is_ready && !now.is_stopping && !is_slow(self_)
      && healthy == others)
    return suspend_cache_owners{current.id, {self_}, false};
  if (now.is_stopping)
    result.members.assign(!is_suspended && healthy > 0 ? 1 : 0, self_);
  else if (now_us_ < healthy_us_
                       + std::min(turn, max_proposal_turns) * proposal_turn_us)
    return std::nullopt;
  if (result.members.empty() || !now.may_suspend)
    return std::nullopt;
  return result;
}

} // namespace covey::core
