// The peer link's sessions: dialling, signs of life, loss.

#include "covey/actors/cluster/peer_link.hpp"
#include "covey/actors/node/outbox.hpp"
#include "covey/messages/burst.hpp"

#include <algorithm>

namespace covey {

namespace {

constexpr auto dial_timeout = std::chrono::seconds(5);
/// Reasons of failed dials, each told once.
constexpr size_t max_told = 64;

} // namespace

uint64_t peer_link_state::now_ms() const {
  return static_cast<uint64_t>(
    std::chrono::duration_cast<std::chrono::milliseconds>(
      self->clock().now().time_since_epoch())
      .count());
}

void peer_link_state::start(const peer_link_config& cfg,
                            const node_context_ptr& ctx) {
  config = cfg;
  node = ctx;
  view = node->newest_view();
  backoff_ = core::backoff{config.retry_min_ms, config.retry_max_ms};
  credit_ = core::credit_window{config.max_bytes_under_way, config.max_requests,
                                node->worker.links_under_way};
  random_.seed(config.seed);
  // Correlation ids of an earlier life of this link must not match.
  first_ = (random_() >> 1) | 1;
  to_replicas_.resize(with.replicas.size());
  last_tick_ms_ = now_ms();
  node->cluster.peers[config.peer].up = false;
  tell_down();
  if (dials() && !is_replaced())
    dial();
}

void peer_link_state::dial() {
  phase_ = phase::dialling;
  next_attempt_ms_ = now_ms() + backoff_.next(random_());
  auto places = node->cluster.addresses.of(config.peer, view->epoch());
  at_ = places[attempts_++ % places.size()];
  self
    ->request(with.connector, dial_timeout, dial_atom::value, at_.host,
              at_.port)
    .then(
      [this](const supervisor_actor& portal) {
        greet(portal);
      },
      [this](const caf::error& err) {
        if (phase_ != phase::dialling)
          return;
        tell_unreachable(err);
        phase_ = phase::down;
        knock();
      });
}

void peer_link_state::tell_unreachable(const caf::error& err) {
  auto why = err.context().match_elements<std::string>()
               ? err.context().get_as<std::string>(0)
               : "the connection attempt timed out";
  auto line = "peer-link: cannot reach " + peer().name + " at " + at_.host + ":"
              + std::to_string(at_.port) + ", will retry: " + why;
  // Attempts go on for as long as the peer is away.
  if (unreachable_.size() < max_told && unreachable_.insert(line).second)
    node->log->log(loss_level(), "{}", line);
}

spdlog::level::level_enum peer_link_state::loss_level() const {
  return is_far() ? spdlog::level::info : spdlog::level::warn;
}

void peer_link_state::tell_down() {
  auto tell = [this](const auto&... all) {
    (self->send(all, peer_down_atom::value, config.peer), ...);
  };
  tell(with.coordinator, with.gossiper, with.hints, with.keeper, with.repairs,
       with.mover, with.partitions);
  if (with.bus)
    tell(with.bus);
}

void peer_link_state::go_up(const peer_link_actor& remote, uint64_t session,
                            uint64_t run) {
  phase_ = phase::up;
  neglected_since_ms_ = 0;
  remote_ = remote;
  session_ = session;
  received_ = 0;
  told_ = 0;
  unreachable_.clear();
  attempts_ = 0;
  credit_.reset();
  clock_.reset();
  backoff_.reset();
  out_.clear();
  bulk_.clear();
  out_frames_ = 0;
  last_heard_ms_ = now_ms();
  self->monitor(remote);
  node->cluster.peers[config.peer].up = true;
  node->cluster.was_linked = true;
  node->log->info("peer-link to {} is up", peer().name);
  auto me = caf::actor_cast<replica_actor>(self);
  self->send(with.coordinator, peer_up_atom::value, config.peer, me);
  self->send(with.gossiper, peer_up_atom::value, config.peer,
             caf::actor_cast<gossip_link_actor>(self), run);
  self->send(with.hints, peer_up_atom::value, config.peer, me);
  self->send(with.keeper, peer_up_atom::value, config.peer,
             caf::actor_cast<gossip_link_actor>(self), run);
  self->send(with.repairs, peer_up_atom::value, config.peer,
             caf::actor_cast<exchange_link_actor>(self));
  self->send(with.mover, peer_up_atom::value, config.peer, me);
  self->send(with.partitions, peer_up_atom::value, config.peer,
             caf::actor_cast<partition_link_actor>(self));
  if (with.bus && has_bus_)
    self->send(with.bus, peer_up_atom::value, config.peer,
               caf::actor_cast<gossip_link_actor>(self));
  add_ping();
  flush_when_idle(self, armed, [this] {
    flush();
  });
}

void peer_link_state::add_ping() {
  last_ping_ms_ = now_ms();
  wire::Ping ping;
  ping.set_clock_us(node->wall_us());
  append_frame(out_, frame_kind::ping, ping);
  ++out_frames_;
}

void peer_link_state::go_down(const std::string& why) {
  if (phase_ == phase::up) {
    node->log->log(loss_level(),
                   "peer-link to {} is down: {}; {} requests in flight failed",
                   peer().name, why, credit_.requests());
    node->cluster.peers[config.peer].up = false;
    next_attempt_ms_ = 0;
    tell_down();
  }
  phase_ = phase::down;
  if (remote_)
    self->demonitor(remote_.address());
  if (portal_)
    self->demonitor(portal_.address());
  remote_ = peer_link_actor{};
  portal_ = supervisor_actor{};
  out_.clear();
  bulk_.clear();
  out_frames_ = 0;
  for (auto& row : open_)
    if (row.open)
      refuse(row.from, row.id, errc::connection_lost);
  first_ += open_.size();
  open_.clear();
  credit_.reset();
  dispatch();
}

void peer_link_state::lost(const caf::actor_addr& who) {
  if ((remote_ && who == remote_.address())
      || (portal_ && who == portal_.address()))
    go_down("the connection was lost");
}

void peer_link_state::tick() {
  auto now = now_ms();
  // After a pause of our own, what we did not hear proves nothing.
  if (now > last_tick_ms_ + config.timeout_ms / 2)
    last_heard_ms_ = now;
  last_tick_ms_ = now;
  if (phase_ == phase::up) {
    if (now > last_heard_ms_ + config.timeout_ms) {
      go_down("no message received for " + std::to_string(now - last_heard_ms_)
              + " ms");
    } else if (now >= last_ping_ms_ + config.heartbeat_ms) {
      add_ping();
    }
    auto now_us = node->wall_us();
    // In order of sending; deadlines need not be, so that all are looked at.
    for (size_t i = 0; i < open_.size(); ++i)
      if (open_[i].open && open_[i].deadline_us < now_us) {
        open_[i].open = false;
        credit_.closed();
        refuse(open_[i].from, open_[i].id, errc::timed_out);
      }
    while (!open_.empty() && !open_.front().open) {
      open_.pop_front();
      ++first_;
    }
  }
  // A dial ends by itself.
  if (phase_ == phase::greeting && now >= next_attempt_ms_ + config.timeout_ms)
    go_down("the handshake timed out");
  if (phase_ == phase::down && now >= next_attempt_ms_)
    retry(now);
}

} // namespace covey
