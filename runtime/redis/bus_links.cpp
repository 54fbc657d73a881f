#include "covey/runtime/redis/bus_links.hpp"

#include "covey/messages/burst.hpp"

#include <caf/send.hpp>

namespace covey::runtime {

void bus_links::up(core::member_index peer, gossip_link_actor link) {
  links_[peer] = std::move(link);
  hub_.connect(peer);
}

void bus_links::down(core::member_index peer) {
  links_.erase(peer);
  hub_.disconnect(peer);
}

void bus_links::drop_removed(const core::cluster_view& view) {
  for (auto peer : bus_.peers())
    if (peer >= view.members()
        || view.at(peer).state == core::member_state::removed)
      down(peer);
}

void bus_links::flush() {
  for (auto& [peer, bytes] : bus_.take_frames(node_->wall_us() / 1000))
    caf::anon_send(links_.at(peer),
                   gossip_frame{peer, frame_kind::bus, std::move(bytes)});
  if (auto dropped = bus_.take_dropped())
    node_->worker.counters.bus_messages_dropped += dropped;
}

} // namespace covey::runtime
