#include "covey/actors/cluster/peer_link.hpp"

#include "covey/actors/node/clock_ms.hpp"
#include "covey/actors/node/outbox.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/messages/bus_lifecycle.hpp"
#include "covey/messages/epoch_frames.hpp"

#include <algorithm>

namespace covey {

namespace {

constexpr auto dial_timeout = std::chrono::seconds(5);
/// Name resolution has no time limit. A shorter timeout would let the probes of
/// one link pile up.
constexpr auto port_probe_timeout = std::chrono::minutes(10);

peer_link_config reseeded(peer_link_config config, uint64_t seed) {
  config.seed = seed;
  return config;
}

} // namespace

peer_link_state::peer_link_state(peer_link_pointer self,
                                 const peer_link_config& config,
                                 const node_context_ptr& node,
                                 peer_link_collaborators with)
  : self_(self), cx_{config, node, nullptr}, with_(std::move(with)),
    random_(config.seed),
    channel_(self, reseeded(config, random_()), node, with_.servers,
             [this](frame_kind kind, std::string_view message) {
               take_frame(kind, message);
             }),
    lanes_(self, config, node, with_.servers, with_.start_lane) {}

uint64_t peer_link_state::now_ms() const {
  return clock_ms(self_->clock());
}

void peer_link_state::set_view(view_ptr next) {
  cx_.view = std::move(next);
  channel_.set_view(cx_.view);
  lanes_.set_view(cx_.view);
  cx_.peers = 0;
  for (core::member_index m = 0; m < cx_.view->members(); ++m)
    if (m != cx_.node->self
        && cx_.view->at(m).state != core::member_state::removed)
      ++cx_.peers;
}

void peer_link_state::schedule_flush() {
  flush_when_idle(self_, flush_scheduled_, [this] {
    flush();
  });
}

void peer_link_state::flush() {
  channel_.flush();
  auto limit = cx_.config.max_bytes_beside_bulk;
  for (; !bulk_.empty() && channel_.credit().bytes_under_way() < limit;
       bulk_.pop_front())
    channel_.send_now(bulk_.front().kind, bulk_.front().message);
  schedule_tick();
}

bool peer_link_state::receive(uint64_t session, uint64_t acknowledged,
                              core::shared_bytes bytes) {
  if (phase_ != phase::up || session != session_)
    return false;
  if (auto why = channel_.receive(acknowledged, std::move(bytes)); why.empty())
    schedule_flush();
  else
    end_session(why);
  return true;
}

void peer_link_state::on_stray_batch(uint64_t session) {
  // A batch may overtake its own welcome. Any other sender is told that its
  // session has ended, so that it need not wait for a timeout.
  auto from = caf::actor_cast<peer_link_actor>(self_->current_sender());
  if (from && (phase_ != phase::handshake || session != session_))
    self_->send(from, handshake_.refusal(session, errc::connection_lost,
                                         "the peer closed the session"));
}

void peer_link_state::take_frame(frame_kind kind, std::string_view message) {
  auto frame = [&] {
    return gossip_frame{cx_.config.peer, kind, std::string{message}};
  };
  switch (kind) {
    case frame_kind::known:
      if (wire::Known known; parse(message, known)) {
        known_counters list;
        auto n = std::min(known.incarnations_size(), known.counters_size());
        for (int i = 0; i < n; ++i)
          list.dots.push_back({known.incarnations(i), known.counters(i)});
        for (auto& shard : with_.shards)
          self_->send(shard, known_atom::value, list);
      }
      return;
    case frame_kind::gossip:
    case frame_kind::probe:
    case frame_kind::probe_answer:
    case frame_kind::hints_owed:
    case frame_kind::usage_report:
    case frame_kind::usage_totals:
      return self_->send(with_.gossiper, frame());
    case frame_kind::paxos:
    case frame_kind::epoch_word:
      return self_->send(with_.keeper, frame());
    case frame_kind::exchange_ask:
    case frame_kind::exchange_answer:
    case frame_kind::exchange_end:
      return self_->send(with_.repairs, exchange_frame{cx_.config.peer, kind,
                                                       std::string{message}});
    case frame_kind::bus:
      if (with_.bus)
        self_->send(with_.bus, frame());
      return;
    case frame_kind::survey_request:
    case frame_kind::member_report:
    case frame_kind::last_backup:
      if (with_.surveyor)
        self_->send(with_.surveyor, frame());
      return;
    case frame_kind::pong:
      if (wire::Pong pong; parse(message, pong))
        publish_clock(pong);
      return;
    default:
      // A frame of a newer release.
      return;
  }
}

void peer_link_state::publish_clock(const wire::Pong& pong) {
  const auto& clock = channel_.clock();
  cx_.signals().round_trip_us = static_cast<uint32_t>(clock.round_trip_us());
  cx_.signals().distance_us = static_cast<uint32_t>(
    std::min<uint64_t>(channel_.distance_us(), UINT32_MAX));
  if (clock.most_us() == INT64_MAX)
    return;
  auto set = pong.machine_us() == 0
               ? 0
               : static_cast<int64_t>(pong.machine_us() - pong.clock_us());
  cx_.node->cluster.clocks.measured(
    cx_.config.peer, {clock.offset_us() + set, clock.most_us() + set});
}

uint64_t peer_link_state::idle_ping_ms() const {
  auto suspected = cx_.signals().health != 0;
  return core::idle_ping_ms(cx_.config.heartbeat_ms, suspected ? 0 : cx_.peers);
}

void peer_link_state::schedule_tick() {
  // A dial has its own timeout, and a handshake is short.
  auto due_ms = phase_ == phase::dialling ? UINT64_MAX : 0;
  if (phase_ == phase::down)
    due_ms = next_attempt_ms_;
  else if (phase_ == phase::up && lanes_.empty())
    due_ms = channel_.tick_due_ms(idle_ping_ms());
  cx_.signals().tick_due_ms.store(due_ms, std::memory_order_relaxed);
}

void peer_link_state::tick() {
  auto now = now_ms();
  if (phase_ == phase::up) {
    // The peer may have been rolled back while the upgrade was being finished.
    auto why = handshake_.check_version(cx_.signals().versions.load().newest);
    if (why.empty())
      why = channel_.tick(idle_ping_ms());
    if (!why.empty())
      end_session(why);
    lanes_.tick();
  }
  if (phase_ == phase::handshake
      && now >= next_attempt_ms_ + cx_.config.timeout_ms)
    end_session("the handshake timed out");
  if (phase_ != phase::down || now < next_attempt_ms_)
    return;
  switch (redial_.choose(now)) {
    case redial_planner::action::dial:
      return dial();
    case redial_planner::action::probe:
      next_attempt_ms_ = now + redial_.back_off_ms(random_());
      return probe();
    case redial_planner::action::report_replaced:
      next_attempt_ms_ = now + cx_.config.retry_max_ms;
      self_->send(with_.gossiper, refused_atom::value, cx_.config.peer, true);
  }
}

void peer_link_state::dial() {
  phase_ = phase::dialling;
  next_attempt_ms_ = now_ms() + redial_.back_off_ms(random_());
  auto to = redial_.next_address();
  self_
    ->request(with_.connector, dial_timeout, dial_atom::value, to.host, to.port)
    .then(
      [this](const supervisor_actor& portal) {
        if (phase_ == phase::dialling)
          send_hello(portal);
        schedule_tick();
      },
      [this](const caf::error& err) {
        if (phase_ != phase::dialling)
          return;
        redial_.on_dial_failed(err.context().match_elements<std::string>()
                                 ? err.context().get_as<std::string>(0)
                                 : "the connection attempt timed out");
        phase_ = phase::down;
        schedule_tick();
        probe();
      });
}

void peer_link_state::probe() {
  if (std::exchange(is_probing_, true))
    return;
  auto peer = cx_.config.peer;
  auto to = cx_.node->cluster.addresses.of(peer, cx_.view->epoch()).front();
  self_
    ->request(with_.knocker, port_probe_timeout, knock_atom::value, to.host,
              to.port)
    .then(
      [this, peer](bool refused) {
        is_probing_ = false;
        if (phase_ == phase::up)
          return;
        redial_.on_probed(refused, now_ms());
        self_->send(with_.gossiper, refused_atom::value, peer, refused);
        if (with_.bus)
          self_->send(caf::actor_cast<bus_lifecycle_actor>(with_.bus),
                      refused_atom::value, peer, refused);
      },
      [this](const caf::error&) {
        is_probing_ = false;
      });
}

void peer_link_state::send_hello(const supervisor_actor& portal) {
  phase_ = phase::handshake;
  // The dial may have taken longer than the backoff.
  next_attempt_ms_ = std::max(next_attempt_ms_, now_ms());
  portal_ = portal;
  self_->monitor(portal);
  session_ = random_();
  self_->send(portal, handshake_.hello(session_));
}

template <class Message>
void peer_link_state::begin_session(const peer_link_actor& remote,
                                    const Message& in) {
  phase_ = phase::up;
  session_ = in.session();
  redial_.on_connected();
  self_->monitor(remote);
  channel_.open({remote, session_, in.clock_us()});
  cx_.signals().versions
    = handshake_versions{in.newest_version(), in.offered_version()};
  announce_up(in.run(), in.has_bus());
  schedule_flush();
  if (handshake_.detect_data_loss(in))
    renew_shards();
  send_known_counters({{in.incarnations().begin(), in.incarnations().end()}});
}

void peer_link_state::on_hello(const wire::PeerHello& in) {
  auto from = caf::actor_cast<peer_link_actor>(self_->current_sender());
  if (!from)
    return;
  if (in.lanes() != 0) {
    if (auto why = lanes_.accept(channel_.session(), in, from); !why.empty())
      end_session(why);
    return schedule_tick();
  }
  if (auto why = handshake_.check(in); !why.empty()) {
    cx_.node->log->error("peer-link: rejected a connection from {}: {}",
                         cx_.peer().name, why);
    return self_->send(
      from, handshake_.refusal(in.session(), errc::wrong_cluster, why));
  }
  auto welcome = handshake_.welcome(in.session());
  if (cx_.view->id() < core::epoch_id{in.epoch_generation(), in.epoch_number()})
    ++cx_.node->cluster.epochs_missed;
  if (phase_ == phase::up)
    end_session("the peer started a new session");
  self_->send(from, std::move(welcome));
  begin_session(from, in);
}

void peer_link_state::on_welcome(const wire::PeerWelcome& in) {
  if (phase_ == phase::up && in.session() == session_ && in.code() != 0)
    end_session(in.text());
  if (phase_ != phase::handshake || in.session() != session_)
    return;
  auto verdict = handshake_.check(in, redial_.address());
  if (verdict.has_lost_data)
    renew_shards();
  if (auto x
      = verdict.has_epoch ? core::decode_epoch(in.epoch()) : std::nullopt)
    take_frame(
      frame_kind::epoch_word,
      serialize(epoch_word{x->id, in.epoch(), history_of(in.history())}));
  if (!verdict.error.empty()) {
    cx_.node->log->log(verdict.is_expected ? spdlog::level::info
                                           : spdlog::level::err,
                       "peer-link: handshake with {} failed: {}",
                       cx_.peer().name, verdict.error);
    end_session(verdict.error);
    auto delay_ms = handshake_.is_peer_behind() ? redial_.back_off_ms(random_())
                                                : cx_.config.retry_max_ms;
    next_attempt_ms_ = now_ms() + delay_ms;
    return schedule_tick();
  }
  auto from = caf::actor_cast<peer_link_actor>(self_->current_sender());
  if (!from)
    return;
  begin_session(from, in);
  lanes_.dial(channel_.session(), redial_.address(), in.workers(), cx_.peers);
  schedule_tick();
}

void peer_link_state::renew_shards() {
  for (const auto& shard : with_.shards)
    self_->send(shard, renew_atom::value);
}

void peer_link_state::send_known_counters(const incarnation_list& theirs) {
  for (const auto& shard : with_.shards)
    self_->request(shard, std::chrono::seconds(5), known_atom::value, theirs)
      .then(
        [this](const known_counters& list) {
          if (phase_ != phase::up || list.dots.empty())
            return;
          wire::Known out;
          for (const auto& d : list.dots) {
            out.add_incarnations(d.inc);
            out.add_counters(d.counter);
          }
          channel_.append(frame_kind::known, out);
          schedule_flush();
        },
        // The peer also learns the counters from the records that it receives.
        [](const caf::error&) {});
}

void peer_link_state::follow_connection() {
  if (const auto* remote = worker_proxy::of(
        caf::actor_cast<caf::strong_actor_ptr>(channel_.session().remote)))
    self_->move_to(*remote->loop);
}

void peer_link_state::announce_up(uint64_t run, bool has_bus) {
  cx_.signals().up = true;
  cx_.node->cluster.was_linked = true;
  cx_.node->log->info("peer-link to {} is up", cx_.peer().name);
  auto tell = [this](const auto& to, const auto&... xs) {
    self_->send(to, peer_up_atom::value, cx_.config.peer, xs...);
  };
  auto as_replica = caf::actor_cast<replica_actor>(self_);
  auto as_gossip_link = caf::actor_cast<gossip_link_actor>(self_);
  for (const auto& coordinator : with_.servers.coordinators)
    tell(coordinator, as_replica);
  tell(with_.gossiper, as_gossip_link, run);
  tell(with_.hints, as_replica);
  tell(with_.keeper, as_gossip_link, run);
  tell(with_.repairs, caf::actor_cast<exchange_link_actor>(self_));
  tell(with_.mover, as_replica);
  for (const auto& host : with_.servers.partitions)
    tell(host, caf::actor_cast<partition_link_actor>(self_));
  for (const auto& host : with_.servers.caches)
    tell(host, as_replica);
  if (with_.surveyor)
    tell(with_.surveyor, as_gossip_link);
  if (with_.bus && has_bus)
    tell(with_.bus, as_gossip_link);
}

void peer_link_state::announce_down() {
  cx_.signals().up = false;
  auto tell = [this](const auto&... all) {
    (self_->send(all, peer_down_atom::value, cx_.config.peer), ...);
  };
  for (const auto& coordinator : with_.servers.coordinators)
    tell(coordinator);
  tell(with_.gossiper, with_.hints, with_.keeper, with_.repairs, with_.mover);
  for (const auto& host : with_.servers.partitions)
    tell(host);
  for (const auto& host : with_.servers.caches)
    tell(host);
  if (with_.bus)
    tell(with_.bus);
  if (with_.surveyor)
    tell(with_.surveyor);
}

void peer_link_state::end_session(const std::string& why) {
  if (phase_ == phase::up) {
    cx_.node->log->log(
      cx_.loss_level(),
      "peer-link to {} is down: {}; {} requests in flight failed",
      cx_.peer().name, why, channel_.credit().requests());
    next_attempt_ms_ = 0;
    announce_down();
  }
  phase_ = phase::down;
  if (channel_.is_open())
    self_->demonitor(channel_.session().remote.address());
  if (portal_)
    self_->demonitor(portal_.address());
  portal_ = supervisor_actor{};
  bulk_.clear();
  lanes_.close();
  channel_.close();
  schedule_tick();
}

void peer_link_state::on_down(const caf::down_msg& down) {
  const auto& remote = channel_.session().remote;
  if ((remote && down.source == remote.address())
      || (portal_ && down.source == portal_.address()))
    end_session("the connection was lost");
  else if (auto why = lanes_.on_down(down); !why.empty())
    end_session(why);
}

local_peer_link_actor::behavior_type peer_link_state::start() {
  // A link whose connector has exited would look alive, but could never dial.
  self_->link_to(with_.connector);
  set_view(cx_.node->newest_view());
  announce_down();
  if (redial_.choose(0) == redial_planner::action::dial)
    dial();
  schedule_tick();
  self_->set_down_handler([this](const caf::down_msg& down) {
    on_down(down);
  });
  return {
    [this](burst_atom, uint64_t session, uint64_t acked, std::string& bytes) {
      if (!receive(session, acked, std::move(bytes)))
        on_stray_batch(session);
    },
    [this](const wire::PeerHello& in) {
      on_hello(in);
      follow_connection();
    },
    [this](const wire::PeerWelcome& in) {
      on_welcome(in);
      follow_connection();
    },
    [this](replica_ops& ops) {
      channel_.send(ops);
      schedule_flush();
    },
    [this](replica_answers& answers) {
      channel_.send(answers);
      schedule_flush();
    },
    [this](const client_answers& answers) {
      channel_.send(answers);
      schedule_flush();
    },
    [this](view_atom, view_ptr& next) {
      set_view(std::move(next));
    },
    [this](const gossip_frame& frame) {
      channel_.send_now(frame.kind, frame.message);
    },
    [this](exchange_frame& frame) {
      // A later repair session repeats what is dropped.
      if (phase_ == phase::up && bulk_.size() < cx_.config.max_bulk)
        bulk_.push_back(std::move(frame));
      schedule_flush();
    },
    [this](const partition_frame& frame) {
      channel_.send(frame);
      schedule_flush();
    },
    [this](lane_up_atom) {
      lanes_.on_ready(
        caf::actor_cast<caf::actor_addr>(self_->current_sender()));
    },
    [this](go_atom) {
      flush_scheduled_ = false;
      flush();
    },
    [this](tick_atom) {
      tick();
      schedule_flush();
    },
  };
}

local_peer_link_actor::behavior_type
peer_link(peer_link_pointer self, const peer_link_config& config,
          const node_context_ptr& node,
          const peer_link_collaborators& collaborators) {
  return self->state.value.emplace(self, config, node, collaborators).start();
}

} // namespace covey
