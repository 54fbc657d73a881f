// Which features a node may use. These functions are the only switch for them.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/cluster/changes/version_change.hpp"
#include "covey/core/cluster/ring/feature_support.hpp"

namespace covey {

/// May visit every member, so callers on the data path keep the result.
inline core::feature_support support_of(core::feature wanted,
                                        const node_context& node) {
  return core::support_of(
    wanted, node.newest_view()->epoch(), node.self,
    [&node](core::member_index m) {
      return node.cluster.peers[m].epoch_format.load();
    },
    node.cluster.version.current);
}

inline bool all_support(core::feature wanted, const node_context& node) {
  return support_of(wanted, node).by_all();
}

/// The features for which `all_support` is true.
inline core::feature_set features_of_all(const node_context& node) {
  return core::features_where([&node](core::feature x) {
    return all_support(x, node);
  });
}

/// The features for which `core::feature_support::by_majority` is true.
inline core::feature_set features_of_majority(const node_context& node) {
  return core::features_where([&node](core::feature x) {
    return support_of(x, node).by_majority();
  });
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
