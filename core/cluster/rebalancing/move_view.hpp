// What the slot mover knows about the active change, and whom it copies from.

#pragma once

#include "covey/core/cluster/gossip/liveness.hpp"
#include "covey/core/cluster/rebalancing/move_plan.hpp"
#include "covey/core/cluster/rebalancing/slot_copier.hpp"

namespace covey::core {

/// Planted bugs, which the simulation must find.
enum class source_defect : uint8_t { none, copy_from_any, copy_from_one };

/// Sorted slots, by group and peer.
using slots_by_peer
  = std::map<std::pair<uint32_t, member_index>, std::vector<uint16_t>>;

struct move_view {
  /// True if the same change continues, so that its copies stay valid.
  bool adopt(std::shared_ptr<const cluster_view> next);
  bool may_ask(member_index m) const {
    return connected.count(m) != 0 && liveness->state_of(m) == health::up;
  }
  /// Empty if the group does not exist.
  preference_list replicas_of(const group_slot& what) const;
  /// `what` is in `gained`. `in_doubt`: this node's own disk is.
  slot_sources sources_of(const group_slot& what, bool in_doubt) const;

  member_index me = 0;
  source_defect defect = source_defect::none;
  std::shared_ptr<const cluster_view> view;
  /// Those of `view`, by group.
  std::map<uint32_t, const ring*> rings;
  moves_under_way moves;
  /// The IDs of the keyspaces that store records in slots, by group. Raft moves
  /// the partitions of linearizable keyspaces, and a cache starts empty.
  std::map<uint32_t, std::vector<uint32_t>> copied_keyspaces;
  /// The slots that this node must copy, each with its outgoing replica.
  std::map<group_slot, std::optional<member_index>> gained;
  std::shared_ptr<const liveness_view> liveness
    = std::make_shared<liveness_view>();
  std::set<member_index> connected;
  /// Members that have refused a read because their disk has lost data.
  std::set<member_index> lost_disks;
};

} // namespace covey::core
