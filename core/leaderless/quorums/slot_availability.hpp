// Which slots can be served with the members that are reachable.

#pragma once

#include "covey/core/cluster/ring/cluster_view.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace covey::core {

/// Counts the slots whose reachable replicas cannot meet `level`, as seen from
/// the data centre `local`. `up` is indexed by member. Fallback nodes do not
/// count. `level` must not be `keyspace_default`.
uint32_t unavailable_slots(const cluster_view& view, const placed_keyspace& ks,
                           const consistency& level, std::string_view local,
                           const std::vector<bool>& up);

} // namespace covey::core
