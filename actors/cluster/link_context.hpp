// What the parts of one peer link share.

#pragma once

#include "covey/actors/cluster/peer_link_config.hpp"
#include "covey/actors/node/node_context.hpp"
#include "covey/messages/handles.hpp"

namespace covey {

struct link_context {
  const core::member& peer() const {
    return view->at(config.peer);
  }
  peer_state& signals() const {
    return node->cluster.peers[config.peer];
  }
  bool crosses_data_centres() const {
    return peer().data_centre != node->me().data_centre;
  }
  /// Brief outages between data centres are normal. The gossiper logs long
  /// ones.
  spdlog::level::level_enum loss_level() const {
    return crosses_data_centres() ? spdlog::level::info : spdlog::level::warn;
  }

  const peer_link_config config;
  const node_context_ptr node;
  view_ptr view;
  /// The number of other members that have not been removed.
  uint32_t peers = 0;
};

} // namespace covey
