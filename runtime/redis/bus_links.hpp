// Connects a message bus to the peer links.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/redis/pubsub_hub.hpp"
#include "covey/messages/handles.hpp"

#include <map>

namespace covey::runtime {

class bus_links {
public:
  bus_links(redis::pubsub_hub& hub, node_context_ptr node)
    : hub_(hub), bus_(hub.bus()), node_(std::move(node)) {}

  void up(core::member_index peer, gossip_link_actor link);
  void down(core::member_index peer);
  /// The link to a removed member stops without reporting it.
  void drop_removed(const core::cluster_view& view);
  void flush();

private:
  redis::pubsub_hub& hub_;
  core::message_bus& bus_;
  node_context_ptr node_;
  std::map<core::member_index, gossip_link_actor> links_;
};

} // namespace covey::runtime
