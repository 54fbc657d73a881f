// Which slots change hands, who copies them from whom, and when it may end.

#pragma once

#include "covey/core/cluster/gossip/gossip.hpp"
#include "covey/core/cluster/ring/cluster_view.hpp"
#include "covey/core/cluster/ring/group_slot.hpp"
#include "covey/core/cluster/ring/ring.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace covey::core {

/// A slot of a group that a member becomes a home of.
struct slot_move {
  uint16_t slot = 0;
  member_index to = 0;
  /// The home that it displaces, which has everything that its quorums count
  /// on: it is copied from there. Nothing if `to` displaces nobody, or somebody
  /// that can no longer be asked, or if other homes of the slot are lost; then
  /// `sources_without` says whom to ask.
  std::optional<member_index> displaced;
};

/// All moves from one ring to another of the same `members` and group, sorted
/// by slot. Homes that come and go in one slot are paired in the order of the
/// rings' lists, and left unpaired where the quorums of a data centre need
/// more. Slots of which nothing is left begin anew, and do not move.
std::vector<slot_move> plan_moves(const ring& before, const ring& after,
                                  const std::vector<member>& members);

/// How many slots go from whom to whom; from nobody in particular: nothing.
using move_counts
  = std::map<std::pair<std::optional<member_index>, member_index>, uint32_t>;
move_counts count_moves(const std::vector<slot_move>& plan);

/// When a home can be asked for what it has.
enum class answers { now, later, never };

/// Whom `to` copies a slot from whose displaced home is gone: so many of the
/// homes of before that every majority, of all and of those in the data centre
/// of `to`, has one of them. Each write that a quorum acknowledged is then at
/// one of them at least; a single home may have missed it. Those of the data
/// centre are taken first; empty if there are too few. For homes there that
/// never answer the others stand in, and where homes are lost and fewer than
/// these are left, all that are.
std::vector<member_index>
sources_without(const preference_list& homes,
                const std::vector<member>& members, member_index to,
                const std::function<answers(member_index)>& when);

/// True once no quorum of the homes of before can be formed behind the back of
/// those of after: of each slot that changes hands so many of the homes of
/// before have `adopted` the epoch in question on their disks, and refuse
/// requests of earlier ones, that the others are no majority. Reads among those
/// of after alone must wait for this, or miss writes that the others still
/// take. Those that are `gone` for good adopt nothing: it is enough if all
/// others have. Lost homes count as if they had not.
bool is_fenced(const ring& before, const ring& after,
               const std::function<bool(member_index)>& adopted,
               const std::set<member_index>& gone = {});

/// What the change that is under way in a view moves.
struct moves_under_way {
  /// By group.
  std::map<uint32_t, std::vector<slot_move>> by_group;
  /// Who has to say that it is done before the change may end: those that gain
  /// slots, and one that leaves by itself, which still has hints to hand over.
  /// Lost and left-behind members are not awaited, unless the change can yield
  /// to their removal.
  std::set<member_index> awaited;
  /// Given up by this change, or by one that waits.
  std::set<member_index> gone;
  /// By receiver and slot: `handover_sources`. Receivers are awaited, too.
  std::map<member_index, std::map<group_slot, std::vector<member_index>>>
    handovers{};
  /// The part of `gone` that this change itself gives up.
  std::set<member_index> removed{};
};
/// Nothing moves, and nobody is awaited, if no change is under way.
moves_under_way moves_of(const cluster_view& view);

/// True if the change that is under way may end; `told`: what the members say.
bool may_end(const cluster_view& view, const moves_under_way& moves,
             const std::function<move_state(member_index)>& told);

/// True if it would wait for a member that another change is to give up, and
/// can let that one go first (`make_way`).
bool has_to_make_way(const cluster_view& view, const moves_under_way& moves,
                     const std::function<move_state(member_index)>& told);

} // namespace covey::core
