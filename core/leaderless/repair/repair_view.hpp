// What anti-entropy knows about the peers, and the slots shared with each.

#pragma once

#include "covey/core/cluster/ring/cluster_view.hpp"
#include "covey/core/leaderless/repair/comparisons.hpp"

#include <set>

namespace covey::core {

/// Sorted.
using slot_list = std::shared_ptr<const std::vector<uint16_t>>;
using group_and_peer = std::pair<uint32_t, member_index>;

class repair_view {
public:
  repair_view(member_index self, std::shared_ptr<const cluster_view> first)
    : me(self) {
    adopt(std::move(first));
  }

  void adopt(std::shared_ptr<const cluster_view> next);
  bool reachable(member_index m) const {
    return connected.count(m) != 0 && unhealthy.count(m) == 0;
  }
  /// The slots of the group that both this node and the peer replicate.
  slot_list shared_with(const group_and_peer& x);
  /// The same, without the slots that are being moved.
  slot_list settled_with(const group_and_peer& x);
  void note_equal(uint32_t group, member_index peer, uint16_t slot,
                  uint64_t began_us);
  /// Whether this node has all that any other replica had at `since_us`.
  bool has_caught_up(uint64_t since_us) const;

  member_index me;
  std::shared_ptr<const cluster_view> view;
  std::map<uint32_t, std::shared_ptr<const slot_group>> groups;
  /// Members that have a link; are suspect, down or stalled; have a full disk.
  std::set<member_index> connected, unhealthy, full;
  /// When slots were last in sync. `received` also counts those in
  /// equal_slots::received, and `checked` those in equal_slots::checked too.
  comparisons compared, received, checked;

private:
  /// By group and member. Kept for as long as the group's replicas stay.
  std::map<uint32_t, std::vector<slot_list>> shared_;
  std::map<group_and_peer, slot_list> settled_;
};

} // namespace covey::core
