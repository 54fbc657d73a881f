#include "covey/core/cluster/changes/partition_founding.hpp"

#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/core/cluster/changes/partition_planner.hpp"

#include <algorithm>

namespace covey::core {

namespace {

std::vector<raft::voter_id> founders_at(const cluster_view& view,
                                        const placed_keyspace& ks,
                                        uint16_t slot) {
  std::vector<raft::voter_id> result;
  for (auto m : partition_placement{view}.members_at(ks, slot).voters)
    result.push_back(voter_of(view.at(m)));
  std::sort(result.begin(), result.end());
  return result;
}

} // namespace

void found_partitions(epoch& x, const cluster_space& space) {
  for (auto& ks : x.keyspaces)
    if (auto& split = ks.layout.pending;
        split && split->target.era == x.id.number) {
      cluster_view view{std::make_shared<const epoch>(x)};
      const auto& placed = *view.find_keyspace(ks.name);
      auto slot = place_split_target(view, placed, space);
      split->target.placing_slot = slot;
      split->target.founders = founders_at(view, placed, slot);
    }
  // Instances must be unique, so each epoch founds one keyspace.
  auto chosen
    = std::find_if(x.keyspaces.begin(), x.keyspaces.end(), awaits_founding);
  if (chosen == x.keyspaces.end())
    return;
  chosen->instance = x.id.number;
  cluster_view view{std::make_shared<const epoch>(x)};
  const auto& placed = *view.find_keyspace(chosen->name);
  if (chosen->places.is_on() && x.changes.empty())
    for (const auto& move : place_new_partitions(view, placed))
      set_place(*chosen, move);
  chosen->founders = founders_at(view, placed, slot_of_partition(*chosen, 0));
}

} // namespace covey::core
