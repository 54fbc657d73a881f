#include "covey/core/cluster/changes/room_change.hpp"

#include "covey/core/cluster/changes/given_up.hpp"

#include <algorithm>

namespace covey::core {

std::string change(epoch& next, const postpone_change& x) {
  auto& changes = next.changes;
  if (changes.empty() || changes.front().member != x.id
      || changes.front().since != x.since)
    return "the change is no longer in progress";
  // As for a cancellation: lost members would count as replicas again.
  if (!next.lost.empty())
    return "a change cannot be postponed after data loss was accepted";
  std::vector<member_change> joins;
  for (auto m : waiting_members(next))
    if (const auto& id = next.members[m].id;
        !next.holds_joins
        && std::count(x.joiners.begin(), x.joiners.end(), id) != 0)
      joins.push_back({change_kind::join, id, {}, 0, next.id});
  auto batch = active_batch(next);
  changes.erase(changes.begin(),
                changes.begin() + static_cast<ptrdiff_t>(batch.size()));
  changes.insert(changes.begin(), joins.begin(), joins.end());
  // The planner asks for new shares again if they are still needed.
  for (const auto& c : batch)
    if (c.kind != change_kind::join && !only_changes_shares(next, c))
      changes.push_back(c);
  restart_first_change(next);
  return {};
}

std::string change(epoch& next, const adjust_ring_shares&) {
  if (!has_feature(next.version, feature::ring_shares))
    return "ring shares need 'covey upgrade finish'";
  if (!next.changes.empty())
    return "another change is in progress";
  // Any member can stand for the change, because its weight stays.
  const auto& who
    = *std::find_if(next.members.begin(), next.members.end(), holds_slots);
  next.changes.push_back(
    {change_kind::weight, who.id, {}, who.weight, next.id});
  return {};
}

void drop_share_change(epoch& next, const uuid& id) {
  auto& all = next.changes;
  if (!all.empty() && all.front().member == id && next.lost.empty()
      && only_changes_shares(next, all.front())) {
    all.erase(all.begin());
    restart_first_change(next);
  }
}

} // namespace covey::core
