#include "covey/actors/gateway/gateway.hpp"

#include "covey/actors/gateway/pin_owner.hpp"
#include "covey/actors/node/outbox.hpp"
#include "covey/messages/burst.hpp"
#include "covey/messages/convert.hpp"
#include "covey/messages/worker_proxy.hpp"

#include <algorithm>
#include <utility>

namespace covey {

client_session* gateway_state::sender_session() {
  return sessions_->find(
    caf::actor_cast<caf::actor_addr>(self_->current_sender()));
}

request_decoder gateway_state::decoder(const client_session* sender) const {
  return {*node_, *dispatcher_->view, config_.max_page_bytes,
          sender != nullptr};
}

void gateway_state::on_hello(const wire::ClientHello& hello) {
  auto client = caf::actor_cast<client_session_actor>(self_->current_sender());
  if (!client)
    return;
  auto* session = sender_session();
  if (session == nullptr) {
    session = sessions_->open(client);
    if (session == nullptr) {
      auto refusal = session_error(errc::overloaded,
                                   "the node has too many clients; close "
                                   "unused clients or connect to another node");
      refusal.set_nonce(hello.nonce());
      self_->send(client, std::move(refusal));
      return;
    }
    self_->monitor(client);
    node_->log->debug("gateway: opened a session for {:?}", hello.agent());
  }
  if (!session->output.empty())
    send_output(*session);
  self_->send(client, sessions_->welcome(*session, hello, *dispatcher_->view));
}

template <class Reply, class Request>
caf::typed_response_promise<Reply> gateway_state::on_request(Request& in) {
  auto sender = self_->current_sender();
  auto promise = self_->make_response_promise<Reply>();
  // The promise has taken the sender, whose rights `submit` checks.
  self_->current_sender() = std::move(sender);
  in_flight request;
  request.client_id = in.id();
  request.recipient = promise;
  client_op op;
  decoder(nullptr).decode(in, op);
  submit(std::move(op), in.keyspace(), std::move(request), nullptr);
  schedule_flush();
  return promise;
}

void gateway_state::on_batch(const std::string& bytes) {
  auto* session = sender_session();
  // Without a session, the client is not subject to flow control.
  if (session == nullptr)
    return;
  session->bytes_in += bytes.size();
  auto submit_frame = [this, session](std::string_view frame, auto& in) {
    if (!parse(frame, in))
      return false;
    in_flight request;
    request.client_id = in.id();
    request.session = session->id;
    client_op op;
    decoder(session).decode(in, op);
    submit(std::move(op), in.keyspace(), std::move(request), session);
    return true;
  };
  burst_reader frames{bytes};
  frame_kind kind;
  std::string_view message;
  auto valid = true;
  while (frames.next(kind, message)) {
    if (kind == frame_kind::put_request) {
      valid &= submit_frame(message, put_);
    } else if (kind == frame_kind::get_request) {
      valid &= submit_frame(message, get_);
    } else if (kind == frame_kind::scan_request) {
      valid &= submit_frame(message, scan_);
    } else if (kind == frame_kind::taken) {
      if (wire::Taken ack; parse(message, ack))
        sessions_->acknowledge(*session, ack.bytes());
      else
        valid = false;
    }
  }
  if (!valid || !frames.ok())
    node_->log->warn(
      "gateway: dropped malformed frames from a client's batch of {} bytes",
      bytes.size());
  schedule_flush();
}

void gateway_state::on_local_requests(client_ops& batch) {
  for (auto& op : batch.ops) {
    in_flight request;
    request.client_id = op.id;
    request.recipient = batch.from;
    const auto* ks = dispatcher_->view->find_keyspace(op.keyspace);
    static const std::string unknown;
    submit(std::move(op), ks != nullptr ? ks->name : unknown,
           std::move(request), nullptr);
  }
  recycle(batch.ops);
  schedule_flush();
}

void gateway_state::submit(client_op&& op, const std::string& keyspace,
                           in_flight&& request, client_session* session) {
  std::string error;
  const auto* ks = dispatcher_->view->find_keyspace(keyspace);
  auto counts = !std::holds_alternative<client_asker_actor>(request.recipient);
  auto code = dispatcher_->limits.authorize(op, keyspace,
                                            self_->current_sender(), error);
  if (code == errc::none)
    code = ks == nullptr || ks->removed
             ? unknown_keyspace_error(keyspace, error)
             : dispatcher_->admit(op, *ks, {session, !counts},
                                  request.reservation, error);
  if (counts && ks != nullptr && !op.waits_for_feed())
    request.latencies = &config_.latencies->of(ks->id, ks->name);
  if (counts && !op.waits_for_feed())
    accounts_->begin(op, self_->current_sender(), code == errc::none,
                     request.accounted);
  if (code != errc::none) {
    accounts_->end(request.accounted, session, {0, 0, true});
    ended_request rejected{op.verb(), code};
    rejected.is_admitted = false;
    if (counts)
      end_request(*node_, request.latencies, rejected);
    auto refusal = dispatcher_->answer_refused(op, code, std::move(error));
    refusal.verb = op.verb();
    respond(request, refusal, session);
    return;
  }
  note_pin_owner(op, *node_, self_->current_sender());
  ticket id;
  *requests_.add(id) = std::move(request);
  op.id = id.pack();
  executors_->add(std::move(op), *ks);
}

void gateway_state::on_responses(client_answers& batch) {
  auto now_us = node_->wall_us();
  for (auto& response : batch.answers) {
    auto id = ticket::unpack(response.id);
    auto* request = requests_.find(id);
    if (request == nullptr)
      continue;
    auto* session = sessions_->find(request->session);
    const auto& held = request->reservation;
    dispatcher_->release(held, response, session, now_us);
    ended_request ended{held.verb, cause_of(response)};
    ended.duration_us = now_us - std::min(now_us, held.admitted_us);
    if (request->latencies != nullptr)
      end_request(*node_, request->latencies, ended);
    accounts_->end(request->accounted, session,
                   {ended.duration_us, response.execution.ns_of(0),
                    ended.code != errc::none});
    respond(*request, response, session);
    response.charge = {};
    requests_.remove(id);
  }
  recycle(batch.answers);
  schedule_flush();
}

void gateway_state::respond(in_flight& request, client_answer& response,
                            client_session* session) {
  response.id = request.client_id;
  auto* to = &request.recipient;
  if (auto* local = std::get_if<client_asker_actor>(to))
    return to_local_.add(*local, std::move(response));
  response.code = public_code(response.code);
  if (session != nullptr) {
    if (sessions_->append(*session, response, dispatcher_->view->id()))
      send_output(*session);
  } else if (auto* put = std::get_if<put_promise>(to)) {
    wire::PutReply reply;
    to_wire(response, dispatcher_->view->id(), reply);
    put->deliver(std::move(reply));
  } else if (auto* get = std::get_if<get_promise>(to)) {
    wire::GetReply reply;
    to_wire(response, dispatcher_->view->id(), reply);
    get->deliver(std::move(reply));
  } else if (auto* scan = std::get_if<scan_promise>(to)) {
    wire::ScanReply reply;
    to_wire(response, reply);
    scan->deliver(std::move(reply));
  }
}

void gateway_state::send_output(client_session& session) {
  send_client_burst(self_, session.handle, sessions_->take_output(session));
}

void gateway_state::evict_sessions() {
  for (const auto& client : sessions_->evict()) {
    // If the client resumes reading, this tells it to open a new session.
    self_->send(client, session_error(errc::connection_lost,
                                      "the node closed the session because "
                                      "this client stopped reading responses"));
    self_->demonitor(client.address());
  }
}

void gateway_state::schedule_flush() {
  flush_when_idle(self_, flush_scheduled_, [this] {
    flush();
  });
}

void gateway_state::flush() {
  dispatcher_->limits.share_load();
  auto me = caf::actor_cast<client_asker_actor>(self_);
  executors_->take_all([&](const auto& to, auto ops) {
    self_->send(to, client_ops{me, std::move(ops)});
  });
  to_local_.take_all([this](const auto& to, auto responses) {
    self_->send(to, client_answers{std::move(responses)});
  });
  sessions_->flush([this](client_session& session) {
    send_output(session);
  });
  evict_sessions();
  if (drained_.pending() && requests_.size() == 0
      && !dispatcher_->has_port_requests())
    drained_.deliver(true);
}

local_gateway_actor::behavior_type
gateway_state::handlers(const admin_actor& admin) {
  auto delegate_change = [this, admin](auto& in) {
    auto terms = dispatcher_->limits.terms_for_change(
      decoder(sender_session()).local_time(in.deadline_us()));
    return self_->delegate(admin, std::move(in), terms);
  };
  // CAF tries the handlers in order, so the most frequent come first.
  return {
    [this](client_answers& batch) {
      on_responses(batch);
    },
    [this](client_ops& batch) {
      on_local_requests(batch);
    },
    [this](wire::PutRequest& in) {
      return on_request<wire::PutReply>(in);
    },
    [this](wire::GetRequest& in) {
      return on_request<wire::GetReply>(in);
    },
    [this](wire::ScanRequest& in) {
      return on_request<wire::ScanReply>(in);
    },
    [this, admin](wire::StatusRequest& in) {
      return self_->delegate(admin, std::move(in),
                             caf::actor_cast<traffic_source_actor>(self_));
    },
    [this, admin](wire::RingRequest& in) {
      return self_->delegate(admin, std::move(in));
    },
    [delegate_change](wire::KeyspaceRequest& in) {
      return delegate_change(in);
    },
    [delegate_change](wire::MemberRequest& in) {
      return delegate_change(in);
    },
    [delegate_change](wire::UserRequest& in) {
      return delegate_change(in);
    },
    [this, admin](wire::RepairRequest& in) {
      return self_->delegate(admin, std::move(in));
    },
    [this, admin](wire::MoveRateRequest& in) {
      return self_->delegate(admin, std::move(in));
    },
    [this](const wire::ClientHello& in) {
      on_hello(in);
    },
    [this](burst_atom, const std::string& bytes) {
      on_batch(bytes);
    },
    [this](const traffic_query& in) {
      return traffic_report{
        config_.clients->busiest(in.max_clients, node_->wall_us())};
    },
    [this](view_atom, view_ptr& next) {
      dispatcher_->view = std::move(next);
    },
    [this](go_atom) {
      flush_scheduled_ = false;
      flush();
    },
    [this](tick_atom) {
      dispatcher_->limits.tick();
      sessions_->mark_stalled();
      evict_sessions();
    },
    [this](drain_atom) {
      dispatcher_->limits.close();
      drained_ = self_->make_response_promise<bool>();
      dispatcher_->on_ports_idle = [me = self_->address()] {
        if (auto to = caf::actor_cast<caf::actor>(me))
          caf::anon_send(to, go_atom::value);
      };
      flush();
      return drained_;
    },
  };
}

local_gateway_actor::behavior_type
gateway_state::start(const gateway_config& config, const node_context_ptr& node,
                     const std::vector<coordinator_actor>& coordinators,
                     const admin_actor& admin) {
  config_ = config;
  node_ = node;
  executors_.emplace(coordinators, config.partitions, config.cache);
  dispatcher_
    = std::make_shared<request_dispatcher>(config, node, coordinators);
  node->worker.gate = dispatcher_;
  sessions_.emplace(config, node);
  accounts_.emplace(node);
  node->cluster.callers.gateway_ids[node->worker.index] = self_->id();
  // A crashed gateway leaves its last value behind.
  node->worker.counters.inflight = 0;
  self_->set_down_handler([this](const caf::down_msg& msg) {
    sessions_->close(msg.source);
  });
  return handlers(admin);
}

local_gateway_actor::behavior_type
gateway(loop_pointer<local_gateway_actor, gateway_state> self,
        const gateway_config& config, const node_context_ptr& node,
        const std::vector<coordinator_actor>& coordinators,
        const admin_actor& admin) {
  return self->state.start(config, node, coordinators, admin);
}

} // namespace covey
