#include "covey/client/router/router.hpp"

#include "covey/client/connection/lasting_dialer.hpp"

namespace covey::client {

namespace {

/// This many received bytes are reported even without a request to send.
constexpr uint64_t max_unreported_bytes = 256 << 10;

/// If a node reports an expired deadline this early, its clock was stepped.
constexpr auto clock_slack = std::chrono::milliseconds{250};

/// Only its return type is used.
template <class Request, size_t Index = 0>
auto reply_to() {
  if constexpr (is_any_of<Request,
                          std::variant_alternative_t<Index, request_body>>)
    return std::variant_alternative_t<Index + 1, reply_body>{};
  else
    return reply_to<Request, Index + 1>();
}

} // namespace

void router_state::start(router_config config, connector_actor connector) {
  cx_.config = std::move(config);
  cx_.local_data_centre = cx_.config.data_centre;
  cx_.rng.seed(cx_.config.seed);
  connector_ = std::move(connector);
  for (const auto& where : cx_.config.nodes)
    pool_.add(where);
  pool_.dial_if_isolated();
  schedule();
}

void router_state::submit(call& c) {
  if (!calls_.admit(c))
    return;
  measure_round_trips();
  calls_.route(std::move(c));
  flush_soon();
}

void router_state::flush_soon() {
  if (self_->mailbox().empty())
    flush();
  else if (!std::exchange(is_flush_pending_, true))
    self_->send(self_, go_atom::value);
}

void router_state::flush() {
  is_flush_pending_ = false;
  for (const auto& s : pool_.all()) {
    if (s->usable()) {
      calls_.release(*s, [this, &s](call&& c) {
        send(*s, std::move(c));
      });
      burst_.report_taken(*s, max_unreported_bytes);
      send_burst(*s);
    } else if (s->phase == session_phase::up) {
      calls_.reroute(*s);
      if (s->in_flight.empty())
        disconnect(*s, "responded with " + s->drain_reason);
    }
  }
  schedule();
}

void router_state::schedule() {
  for (const auto* s : pool_.take_dials())
    dial(*s);
  auto due = std::min(pool_.next_due(), calls_.next_due());
  if (due == router_time::max())
    return;
  due = std::max(due, cx_.now() + cx_.config.tick);
  if (tick_due_ <= due)
    return;
  tick_due_ = due;
  self_->delayed_send(self_, due - cx_.now(), tick_atom::value);
}

void router_state::on_tick() {
  auto t = cx_.now();
  if (t < tick_due_)
    return;
  tick_due_ = router_time::max();
  calls_.retry_due();
  for (const auto& s : pool_.all())
    if (s->phase == session_phase::handshaking
        && t - s->hello_sent >= cx_.config.hello_timeout)
      disconnect(*s, "connected, but the handshake timed out");
    else if (s->wanted)
      pool_.want(*s);
  pool_.dial_if_isolated();
  calls_.expire_and_hedge();
  flush();
}

void router_state::dial(const node_session& s) {
  auto current = [this, id = s.id, attempt = s.attempt]() -> node_session* {
    auto* found = pool_.find(id);
    return found != nullptr && found->attempt == attempt ? found : nullptr;
  };
  self_
    ->request(connector_, cx_.config.dial_timeout, dial_atom::value,
              s.where.host, s.where.port)
    .then(
      [this, current](const supervisor_actor& supervisor) {
        auto* found = current();
        if (found == nullptr)
          return;
        if (!supervisor)
          return disconnect(*found, "no covey service at this address");
        found->phase = session_phase::handshaking;
        found->supervisor = supervisor;
        send_hello(*found);
        schedule();
      },
      [this, current](const caf::error& err) {
        auto* found = current();
        if (found == nullptr)
          return;
        // Trying a wrong password on other nodes would only delay the error.
        if (err == errc::permission_denied)
          calls_.fail_waiting(errc::permission_denied, dial_failure(err));
        disconnect(*found, dial_failure(err));
      });
}

void router_state::send_hello(node_session& s) {
  s.renewing = s.phase == session_phase::up;
  s.nonce = cx_.rng();
  s.hello_sent = cx_.now();
  wire::ClientHello hello;
  hello.set_protocol(protocol_version);
  hello.set_agent(cx_.config.agent);
  hello.set_name(cx_.config.name);
  hello.set_nonce(s.nonce);
  hello.set_wants_epoch(cx_.config.by_slot);
  hello.set_epoch_generation(selector_.epoch_id().generation);
  hello.set_epoch_number(selector_.epoch_id().number);
  self_->send(s.supervisor, std::move(hello));
}

void router_state::measure_round_trips() {
  for (auto* s : selector_.due_probes())
    if (s->phase == session_phase::down)
      pool_.dial(*s);
    else
      send_hello(*s);
}

node_session* router_state::session_of(const caf::actor_addr& gateway) const {
  auto i = by_gateway_.find(gateway);
  return i == by_gateway_.end() ? nullptr : i->second;
}

void router_state::on_welcome(const wire::ClientWelcome& welcome) {
  auto gateway = caf::actor_cast<gateway_actor>(self_->current_sender());
  auto* known = session_of(gateway.address());
  // The node has ended the session.
  if (known != nullptr && welcome.code() != 0)
    return lose(*known, welcome.text());
  auto i = std::find_if(pool_.all().begin(), pool_.all().end(), [&](auto& s) {
    return s->nonce == welcome.nonce()
           && (s->phase == session_phase::handshaking || s->renewing);
  });
  // The handshake may have timed out.
  if (i == pool_.all().end() || !gateway)
    return;
  auto& s = **i;
  if (welcome.code() != 0)
    return lose(s, welcome.text());
  if (welcome.protocol() != protocol_version)
    return lose(s, "the node uses version " + std::to_string(welcome.protocol())
                     + " of the client protocol, but this client uses version "
                     + std::to_string(protocol_version));
  if (selector_.expects_other_node(s, welcome.node()))
    return lose(s, "a different node is at this address: " + welcome.node());
  // The steady clock extrapolates the node's clock, so a step of the wall clock
  // moves no deadline. Using the arrival time never extends a deadline, even if
  // the node was frozen during the handshake.
  s.server_us = welcome.clock_us();
  s.server_at = cx_.now();
  s.round_trip = s.server_at - s.hello_sent;
  s.credit = std::max<size_t>(1, welcome.credit());
  s.renewing = false;
  // Both sides count from the welcome.
  s.taken = s.reported = 0;
  if (s.phase == session_phase::handshaking) {
    if (known != nullptr) {
      s.wanted = false;
      return disconnect(s, "the node is already known under another address");
    }
    s.phase = session_phase::up;
    s.name = welcome.node();
    if (cx_.local_data_centre.empty())
      cx_.local_data_centre = welcome.data_centre();
    // Older nodes do not send their data centre.
    if (!welcome.data_centre().empty())
      s.data_centre = welcome.data_centre();
    // The previous connection says nothing about this one.
    s.avoid_until = router_time{};
    s.overload = {};
    s.window = send_window{cx_.config.first_window};
    s.gateway = std::move(gateway);
    by_gateway_[s.gateway.address()] = &s;
    self_->monitor(s.gateway);
  }
  selector_.learn(s, welcome);
  requested_epoch_ = std::max(requested_epoch_, selector_.epoch_id());
  measure_round_trips();
  selector_.choose_nearest();
  calls_.route_waiting();
  flush();
}

void router_state::disconnect(node_session& s, const std::string& reason) {
  // The requested epoch will not arrive, so the next reply must ask again.
  if (s.renewing)
    requested_epoch_ = selector_.epoch_id();
  if (s.gateway) {
    self_->demonitor(s.gateway.address());
    by_gateway_.erase(s.gateway.address());
  }
  pool_.on_failure(s, reason);
  selector_.choose_nearest();
  calls_.reroute(s);
  calls_.route_waiting();
  schedule();
}

void router_state::on_down(const caf::actor_addr& gateway) {
  if (auto* s = session_of(gateway))
    lose(*s, "connection lost");
}

void router_state::lose(node_session& s, const std::string& reason) {
  // Retries keep the order in which the calls were sent.
  std::map<uint64_t, call> lost{std::make_move_iterator(s.in_flight.begin()),
                                std::make_move_iterator(s.in_flight.end())};
  s.in_flight.clear();
  s.waits = 0;
  s.overdue.clear();
  disconnect(s, reason);
  for (auto& [id, c] : lost) {
    outcome o{errc::connection_lost, to_string(s.where) + ": " + reason,
              c.is_write()};
    calls_.settle(std::move(c), std::move(o), s);
  }
  flush();
}

void router_state::send_burst(const node_session& s) {
  if (auto bytes = burst_.take(); !bytes.empty())
    self_->send(s.gateway, burst_atom::value, std::move(bytes));
}

void router_state::send(node_session& s, call&& c) {
  if (burst_.coalesce(s, c, cx_.config.tick))
    return;
  c.sent = cx_.now();
  calls_.on_sent(c);
  s.prepare(cx_, c, ++last_id_);
  if (is_about_node(c.request)) {
    std::visit(
      [&](const auto& request) {
        if constexpr (!is_data_request<decltype(request)>)
          ask(s, request, c.deadline);
      },
      c.request);
  } else {
    if (!burst_.has_room(c, cx_.config.max_burst_bytes))
      send_burst(s);
    burst_.add(s, c);
  }
  s.waits += c.is_wait() ? 1 : 0;
  s.in_flight.emplace(last_id_, std::move(c));
}

template <class Request>
void router_state::ask(const node_session& s, const Request& request,
                       router_time deadline) {
  self_->request(s.gateway, caf::timespan{deadline - cx_.now()}, request)
    .then(
      [this, id = request.id(),
       session = s.id](decltype(reply_to<Request>())& reply) {
        reply.set_id(id);
        if (auto* found = pool_.find(session))
          on_reply(*found, reply);
        flush();
      },
      [this, id = request.id(), session = s.id](const caf::error& err) {
        auto* found = pool_.find(session);
        // After a timeout, the scheduler ends the call.
        if (found == nullptr || err == caf::sec::request_timeout)
          return;
        if (auto entry = found->in_flight.extract(id)) {
          auto text = to_string(found->where) + ": " + to_string(err);
          calls_.settle(std::move(entry.mapped()),
                        {errc::unavailable, std::move(text)}, *found);
          flush();
        }
      });
}

void router_state::on_burst(const std::string& burst) {
  auto* s
    = session_of(caf::actor_cast<caf::actor_addr>(self_->current_sender()));
  if (s == nullptr)
    return;
  s->taken += burst.size();
  burst_reader reader{burst};
  frame_kind kind;
  for (std::string_view bytes; reader.next(kind, bytes);)
    if (kind == frame_kind::put_reply)
      on_frame<wire::PutReply>(*s, bytes);
    else if (kind == frame_kind::get_reply)
      on_frame<wire::GetReply>(*s, bytes);
    else if (kind == frame_kind::scan_reply)
      on_frame<wire::ScanReply>(*s, bytes);
  if (reader.ok())
    flush_soon();
  else
    lose(*s, "the node sent a malformed response");
}

template <class Reply>
void router_state::on_frame(node_session& s, std::string_view bytes) {
  // A malformed frame has no ID, so its call ends at its deadline.
  if (Reply reply; parse(bytes, reply))
    on_reply(s, reply);
}

template <class Reply>
void router_state::on_reply(node_session& s, Reply& reply) {
  auto entry = s.in_flight.extract(reply.id());
  if (!entry) {
    s.overdue.erase(reply.id());
    return;
  }
  auto& c = entry.mapped();
  s.waits -= c.is_wait() ? 1 : 0;
  outcome o{static_cast<errc>(reply.code()), reply.text()};
  o.data_centre = s.data_centre.value_or(std::string{});
  if constexpr (std::is_same_v<Reply, wire::PutReply>)
    o.maybe_written
      = o.code != errc::none && reply.maybe_written() && c.is_write();
  core::epoch_id epoch;
  if constexpr (is_any_of<Reply, wire::PutReply, wire::GetReply>)
    epoch = {reply.epoch_generation(), reply.epoch_number()};
  o.reply = std::move(reply);
  if (o.reply.index() != c.request.index() + 1)
    o = {errc::bad_message, "the response type does not match the request",
         c.is_write()};
  on_outcome(s, std::move(c), std::move(o), epoch);
}

void router_state::on_outcome(node_session& s, call&& c, outcome&& o,
                              core::epoch_id epoch) {
  if (o.code == errc::unknown_keyspace && core::epoch_id{} < epoch
      && epoch < selector_.epoch_id())
    o.code = errc::behind;
  s.record_end(cx_, c, o.code);
  if (o.code == errc::shutting_down) {
    s.drain_reason = to_string(o.code);
  } else if (o.code == errc::unavailable) {
    s.missing_replicas = o.text;
    pool_.dial_alternative_to(s);
  } else {
    pool_.on_served(s);
  }
  auto t = cx_.now();
  auto is_clock_stepped
    = o.code == errc::deadline_expired && c.deadline > t + clock_slack;
  if (is_clock_stepped)
    o.code = errc::unavailable;
  // A slow handshake gives an imprecise clock, which is read again sooner.
  auto is_clock_old
    = t - s.server_at + 50 * s.round_trip >= cx_.config.clock_every;
  auto is_epoch_new = cx_.config.by_slot && requested_epoch_ < epoch;
  if ((is_clock_stepped || is_clock_old || is_epoch_new) && !s.renewing
      && s.usable()) {
    if (is_epoch_new)
      requested_epoch_ = epoch;
    send_hello(s);
  }
  calls_.settle(std::move(c), std::move(o), s);
}

router_actor::behavior_type
router(loop_pointer<router_actor, router_state> self, router_config config,
       connector_actor connector) {
  auto& st = self->state;
  self->set_down_handler([&st](caf::down_msg& down) {
    st.on_down(down.source);
  });
  self->set_exit_handler([self](caf::exit_msg& exit) {
    self->state.close();
    self->quit(std::move(exit.reason));
  });
  st.start(std::move(config), std::move(connector));
  return {
    [&st](const wire::ClientWelcome& welcome) {
      st.on_welcome(welcome);
    },
    [&st](burst_atom, const std::string& burst) {
      st.on_burst(burst);
    },
    [&st](call& c) {
      st.submit(c);
    },
    [&st](go_atom) {
      st.flush();
    },
    [&st](tick_atom) {
      st.on_tick();
    },
  };
}

} // namespace covey::client
