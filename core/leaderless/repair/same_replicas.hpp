// Whether repair progress stays valid in a new epoch.

#pragma once

#include "covey/core/cluster/ring/cluster_view.hpp"

#include <algorithm>

namespace covey::core {

/// True if no slot can have moved between the two views and every keyspace
/// keeps its conflict policy. False if an epoch was skipped: slots may have
/// left a replica and returned in between.
inline bool same_replicas(const cluster_view& before,
                          const cluster_view& next) {
  if (next.id() != epoch_id{before.id().generation, before.id().number + 1}
      || before.change() != nullptr || next.change() != nullptr)
    return false;
  auto same_member = [](const member& x, const member& y) {
    return x.id == y.id && x.state == y.state;
  };
  auto stays = [&next](const placed_keyspace& x) {
    const auto* y = next.find_keyspace(x.id);
    return y != nullptr && y->slots == x.slots && y->policy == x.policy;
  };
  const auto& xs = before.epoch().members;
  const auto& ys = next.epoch().members;
  return std::equal(xs.begin(), xs.end(), ys.begin(), ys.end(), same_member)
         && std::all_of(before.keyspaces().begin(), before.keyspaces().end(),
                        stays);
}

} // namespace covey::core
