// Connects a message bus to the peer links.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/redis/worker_port.hpp"
#include "covey/messages/handles.hpp"

#include <map>

namespace covey::runtime {

class bus_links {
public:
  bus_links(redis::redis_host& host, redis::worker_port& port,
            node_context_ptr node);

  void up(core::member_index peer, gossip_link_actor link);
  void down(core::member_index peer);
  /// Only for the first worker.
  void tick();
  /// The node is stopping. Calls `done` once the connected peers have all of
  /// its messages and changes, and know that no more will follow.
  void end_log(std::function<void()> done);
  void flush();

private:
  uint64_t now_ms() const {
    return host_.now_us() / 1000;
  }
  void note_members();
  void continue_ending();

  redis::redis_host& host_;
  redis::bus_router& router_;
  const redis::key_notifications& changes_;
  core::message_streams& streams_;
  core::message_bus& bus_;
  node_context_ptr node_;
  std::map<core::member_index, gossip_link_actor> links_;
  /// Set from `end_log` until its `done` is called.
  std::function<void()> on_ended_;
  bool has_appended_end_ = false;
};

} // namespace covey::runtime
