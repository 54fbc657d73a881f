#include "covey/actors/cluster/peer_lane.hpp"

#include "covey/actors/node/clock_ms.hpp"
#include "covey/actors/node/outbox.hpp"

#include <utility>

namespace covey {

namespace {

constexpr uint64_t lane_dial_timeout_ms = 5'000;

} // namespace

void peer_lane_state::dial(const connector_actor& connector) {
  // A link between actors does not keep either alive.
  connector_ = connector;
  self_->link_to(connector);
  self_
    ->request(connector, std::chrono::milliseconds{lane_dial_timeout_ms},
              dial_atom::value, config_.address.host, config_.address.port)
    .then(
      [this](const supervisor_actor& peer) {
        handshake_deadline_ms_
          = clock_ms(self_->clock()) + config_.link.timeout_ms;
        config_.hello.set_clock_us(node_->wall_us());
        self_->send(peer, config_.hello);
      },
      [this](const caf::error&) {
        fail("the connection attempt failed");
      });
}

void peer_lane_state::accept() {
  wire::PeerWelcome welcome;
  welcome.set_session(config_.session.id);
  welcome.set_clock_us(node_->wall_us());
  self_->send(config_.session.remote, std::move(welcome));
  open(config_.session.remote, config_.session.peer_clock_us);
}

void peer_lane_state::open(const peer_link_actor& remote,
                           uint64_t peer_clock_us) {
  self_->monitor(remote);
  channel_->open({remote, config_.session.id, peer_clock_us});
  channel_->flush();
}

bool peer_lane_state::receive(uint64_t session, uint64_t acknowledged,
                              core::shared_bytes bytes) {
  if (!channel_->is_open() || session != config_.session.id)
    return false;
  if (auto why = channel_->receive(acknowledged, std::move(bytes));
      !why.empty()) {
    fail(why);
    return true;
  }
  if (!std::exchange(ready_, true))
    self_->send(config_.owner, lane_up_atom::value);
  schedule_flush();
  return true;
}

void peer_lane_state::tick() {
  if (!channel_->is_open()) {
    if (clock_ms(self_->clock()) > handshake_deadline_ms_)
      fail("the handshake timed out");
    return;
  }
  if (auto why = channel_->tick(core::max_idle_ping_ms); !why.empty())
    return fail(why);
  schedule_flush();
}

void peer_lane_state::fail(const std::string& why) {
  channel_->close();
  self_->quit(caf::make_error(errc::connection_lost, why));
}

void peer_lane_state::schedule_flush() {
  flush_when_idle(self_, flush_scheduled_, [this] {
    channel_->flush();
  });
}

peer_lane_actor::behavior_type peer_lane_state::handlers() {
  return {
    [this](burst_atom, uint64_t session, uint64_t acknowledged,
           std::string& bytes) {
      receive(session, acknowledged, std::move(bytes));
    },
    [](const wire::PeerHello&) {},
    [this](const wire::PeerWelcome& in) {
      auto from = caf::actor_cast<peer_link_actor>(self_->current_sender());
      if (from && !channel_->is_open() && in.session() == config_.session.id)
        open(from, in.clock_us());
    },
    [this](replica_ops& ops) {
      channel_->send(ops);
      schedule_flush();
    },
    [this](replica_answers& answers) {
      channel_->send(answers);
      schedule_flush();
    },
    [this](const client_answers& answers) {
      channel_->send(answers);
      schedule_flush();
    },
    [this](const partition_frame& frame) {
      channel_->send(frame);
      schedule_flush();
    },
    [this](view_atom, view_ptr& next) {
      channel_->set_view(std::move(next));
    },
    [this](go_atom) {
      flush_scheduled_ = false;
      channel_->flush();
    },
    [this](tick_atom) {
      tick();
    },
  };
}

peer_lane_actor::behavior_type
peer_lane_state::start(const peer_lane_config& config,
                       const node_context_ptr& node,
                       const connector_actor& connector) {
  config_ = config;
  node_ = node;
  channel_.emplace(self_, config.link, node, config.servers);
  // Until the dial has succeeded, its own timeout applies.
  handshake_deadline_ms_ = UINT64_MAX;
  self_->set_down_handler([this](const caf::down_msg&) {
    fail("the connection was lost");
  });
  self_->set_exit_handler([this](const caf::exit_msg&) {
    fail("the lane was stopped");
  });
  if (config.session.remote)
    accept();
  else
    dial(connector);
  return handlers();
}

peer_lane_actor::behavior_type
peer_lane(link_actor<peer_lane_state, peer_lane_actor>* self,
          const peer_lane_config& config, const node_context_ptr& node,
          const connector_actor& connector) {
  return self->state.start(config, node, connector);
}

} // namespace covey
