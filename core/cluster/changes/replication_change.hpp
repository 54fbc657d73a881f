// A keyspace gets more or fewer replicas, or other data centres: who has to
// hear what from whom, so that the homes of after have all that a quorum of
// those of before has acknowledged.

#pragma once

#include "covey/core/cluster/rebalancing/move_plan.hpp"
#include "covey/core/cluster/ring/ring.hpp"

#include <functional>
#include <optional>
#include <vector>

namespace covey::core {

/// What is known of the homes of before.
struct former_homes {
  /// Some are lost, and in no list.
  bool lossy = false;
  std::function<answers(member_index)> when;
};

/// The moves of a change of the replication, sorted by slot. Nobody takes the
/// place of anybody. Where there will be fewer homes, those that stay are there
/// too: what they have missed the others may not be asked for any more. Only
/// who never answers matters here.
std::vector<slot_move> plan_replication(const ring& before, const ring& after,
                                        const std::vector<member>& members,
                                        const former_homes& known);

/// Whom `to` has to hear, nearest first: of each data centre so many of the
/// homes of before that every majority there, and so every majority of all, has
/// one of them or `to` itself. Once some never answer: all others. Empty while
/// too few can be asked.
std::vector<member_index>
sources_of_replication(const preference_list& homes,
                       const std::vector<member>& members, member_index to,
                       const former_homes& known);

/// Of those that become homes of a slot together with `to`, in a data centre
/// that had none, the first: it reads from afar, and the others from it, so
/// that the slot crosses the line between data centres once. Nothing if that is
/// `to`.
std::optional<member_index> forerunner(const preference_list& homes,
                                       const std::vector<member>& members,
                                       member_index to);

} // namespace covey::core
