// Whether the members of a node's newest view have reported a feature.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/cluster/ring/feature_support.hpp"

namespace covey {

/// Visits every member, so callers on the data path keep the result.
inline core::feature_support support_of(core::feature wanted,
                                        const node_context& node) {
  return core::support_of(wanted, node.newest_view()->epoch(), node.self,
                          [&node](core::member_index m) {
                            return node.cluster.peers[m].epoch_format.load();
                          });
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

} // namespace covey
