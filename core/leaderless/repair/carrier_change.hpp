// How an epoch changes the members that can store records of each slot.

#pragma once

#include "covey/core/cluster/ring/cluster_view.hpp"
#include "covey/core/leaderless/repair/slot_set.hpp"

#include <cstdint>
#include <map>
#include <optional>

namespace covey::core {

/// The *carriers* of a slot are the members of its preference list. No other
/// member accepts a record or a hint for it.
struct carrier_change {
  /// By group: slots with other replicas, fallback nodes or conflict policies.
  std::map<uint32_t, slot_set> changed;
  /// By member: slots of which it is no longer a carrier, or no longer a
  /// replica.
  std::map<member_index, slot_set> dropped;
};

/// Nothing if an epoch was skipped, since it could have had any placement.
std::optional<carrier_change> carrier_change_of(const cluster_view& before,
                                                const cluster_view& next);

} // namespace covey::core
