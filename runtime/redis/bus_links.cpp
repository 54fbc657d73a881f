
#include "covey/runtime/redis/bus_links.hpp"

#include "covey/core/cluster/gossip/liveness.hpp"
#include "covey/messages/burst.hpp"

#include <caf/send.hpp>

namespace covey::runtime {

namespace {

/// The cluster version of release 0.7.0, whose nodes have a message log. They
/// use it among themselves before the upgrade is finished.
constexpr uint32_t first_version_with_log = 18;

} // namespace

bus_links::bus_links(redis::redis_host& host, redis::worker_port& port,
                     node_context_ptr node)
  : host_(host), router_(port.router), changes_(port.changes),
    streams_(port.streams), bus_(port.bus), node_(std::move(node)) {
  if (node_->worker.index != redis::port_workers::first)
    return;
  streams_.start(node_->self, {host.random(), node_->run, node_->previous_run},
                 now_ms());
  router_.on_closed = [this](core::member_index source, int64_t count) {
    node_->log->warn("redis-gateway: disconnecting {} subscribers, who may "
                     "have missed messages or events from {}",
                     count, node_->newest_view()->at(source).name);
  };
  note_members();
}

void bus_links::up(core::member_index peer, gossip_link_actor link) {
  links_[peer] = std::move(link);
  router_.connect(peer, node_->cluster.peers[peer].versions.load().newest
                          >= first_version_with_log);
}

void bus_links::down(core::member_index peer) {
  links_.erase(peer);
  router_.disconnect(peer);
}

void bus_links::note_members() {
  const auto& view = host_.view();
  auto is_removed = [&view](core::member_index m) {
    return m >= view.members()
           || view.at(m).state == core::member_state::removed;
  };
  // The link to a removed member stops without reporting it.
  for (auto m : bus_.peers())
    if (is_removed(m))
      down(m);
  for (core::member_index m = 0; m < view.members(); ++m) {
    const auto& peer = node_->cluster.peers[m];
    auto is_down = peer.health == static_cast<uint8_t>(core::health::down);
    // In release 0.6.0, only a node with a Redis port has a bus.
    auto has_bus
      = peer.redis_port != 0
        || peer.versions.load().newest > core::oldest_cluster_version;
    if (is_removed(m))
      streams_.remove_member(m);
    else if (m != node_->self)
      streams_.note_member(m, {!is_down, has_bus}, now_ms());
  }
}

void bus_links::tick() {
  note_members();
  streams_.tick(now_ms());
}

void bus_links::end_log(std::function<void()> done) {
  on_ended_ = std::move(done);
}

void bus_links::continue_ending() {
  if (!changes_.is_idle())
    return;
  if (!std::exchange(has_appended_end_, true))
    streams_.append({core::bus_kind::log_end, 0, {}, {}}, now_ms());
  if (streams_.is_acknowledged())
    std::exchange(on_ended_, nullptr)();
}

void bus_links::flush() {
  if (on_ended_)
    continue_ending();
  for (auto& [peer, bytes] : bus_.take_frames(node_->wall_us() / 1000))
    caf::anon_send(links_.at(peer),
                   gossip_frame{peer, frame_kind::bus, std::move(bytes)});
  if (auto dropped = bus_.take_dropped())
    node_->worker.counters.bus_messages_dropped += dropped;
}

} // namespace covey::runtime
