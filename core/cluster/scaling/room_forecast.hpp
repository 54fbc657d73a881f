// Asks the planner what the disks would hold with one node more or less.

#pragma once

#include "covey/core/cluster/changes/cluster_space.hpp"
#include "covey/core/cluster/scaling/node_load.hpp"

namespace covey::core {

struct node_place {
  std::string data_centre;
  std::string rack;
};

struct room_advice {
  /// Where a new node would help most. Nothing: nowhere.
  std::optional<node_place> where;
  /// Otherwise: why no node is needed or would help, and what would.
  std::string obstacle;
};

/// `load` has the members that hold slots, and `fullest` is one of them. `goal`
/// is the share of a disk that its data should not exceed.
room_advice advise_on_room(const epoch& x, const cluster_space& space,
                           const std::vector<node_load>& load,
                           const node_load& fullest, double goal);

/// Whether the member can leave, with no other disk above `goal` afterwards.
bool has_room_without(const epoch& x, const cluster_space& space,
                      const std::vector<node_load>& load, member_index who,
                      double goal);

} // namespace covey::core
