// Members that are given up while other changes are unfinished: nothing waits
// for them.

#pragma once

#include "covey/core/cluster/ring/cluster_view.hpp"
#include "covey/core/cluster/ring/epoch.hpp"

#include <set>
#include <vector>

namespace covey::core {

/// Whom the changes of `x` give up from the one at `first` on: they hand over
/// nothing, and do not come back.
std::set<member_index> given_up_since(const epoch& x, size_t first);

/// Slots start moving for the first change of `x` in this epoch. Earlier copies
/// do not count, because the replicas after the change may be others.
void restart_first_change(epoch& x);

/// Splits the removals off the active batch, or else moves the first queued
/// removal to the front. False if there is none.
bool put_removal_first(epoch& x);

/// Whether the change under way may begin anew after another one. Not if it
/// gives up a member: of two such changes each may wait for the other's. Nor if
/// slots have begun empty for it, since they would do so again.
bool can_make_way(const cluster_view& view);

/// Members that gain slots by the change under way and that a later one gives
/// up. The change ends without them, and they count as lost from then on, until
/// they are gone: they do not have what they should. Who would be one too many
/// for the quorums of a slot is none of them; then an operator decides
/// (core/cluster/changes/data_loss.hpp). Nobody, if the change can make way
/// instead.
std::set<member_index> left_behind(const cluster_view& view);
/// The same, as sorted ids.
std::vector<uuid> left_behind(const epoch& x);

/// The last change of `x` gives up a member that has an unfinished one of its
/// own, which would wait for the dead: makes them one, in the place of the
/// earlier. Whoever was to replace another hands that on.
void take_over(epoch& x);

} // namespace covey::core
