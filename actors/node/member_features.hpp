// Which features a node may use, and which versions its members have.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/cluster/changes/version_change.hpp"

namespace covey {

/// The only switch for features. Callers on the data path keep the result.
inline core::feature_set allowed_features(const node_context& node) {
  return {
    std::max({core::oldest_cluster_version, node.cluster.version.current.load(),
              node.newest_view()->epoch().version})};
}

/// What the members of `x` said in their latest handshakes with the node.
inline core::member_versions member_versions_of(const core::epoch& x,
                                                const node_context& node) {
  core::member_versions result;
  for (size_t m = 0; m < x.members.size(); ++m) {
    const bool is_connected = node.cluster.peers[m].up;
    auto said = node.cluster.peers[m].versions.load();
    result.push_back({is_connected, said.newest, said.offered});
  }
  result.at(node.self)
    = {true, core::newest_epoch_format, node.cluster.version.offered()};
  return result;
}

} // namespace covey
