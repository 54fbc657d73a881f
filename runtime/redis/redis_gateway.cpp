#include "covey/runtime/redis/redis_gateway.hpp"

#include "covey/core/redis/resp_writer.hpp"
#include "covey/messages/network/doorman.hpp"
#include "covey/runtime/redis/process_figures.hpp"

#include <caf/io/middleman.hpp>
#include <caf/io/network/default_multiplexer.hpp>

#include <algorithm>

namespace covey::runtime {

namespace {

using slice_atom = caf::atom_constant<caf::atom("slice")>;
using fan_out_atom = caf::atom_constant<caf::atom("fan_out")>;
using resend_atom = caf::atom_constant<caf::atom("resend")>;

constexpr auto resend_period = std::chrono::milliseconds{4};
constexpr uint64_t sweep_period_ms = 1'000;
/// Less than what connections read at once: those are copied, not asked for.
constexpr size_t most_read = 32 << 10;
/// A connection buffers two such chunks outside the memory budget.
constexpr size_t most_sent = 128 << 10;
/// The node answers by the deadline; this limit covers lost responses.
constexpr uint64_t longest_answer_ms = 60'000;
constexpr auto login_timeout = std::chrono::seconds{30};
constexpr auto emptying_patience = std::chrono::seconds{10};
constexpr size_t min_worker_handshakes = 32;

caf::io::network::default_multiplexer&
socket_loop(redis_gateway_state::pointer broker) {
  return static_cast<caf::io::network::default_multiplexer&>(*broker->loop());
}

core::reply flush_error(errc code, const std::string& text) {
  auto result = core::reply::error(
    code == errc::timed_out
      ? "UNKNOWN " + text + "; it may still complete, so check DBSIZE first"
      : "ERR " + text);
  result.number = static_cast<int64_t>(code);
  return result;
}

} // namespace

/// A message that an actor sends to itself is handled before the loop polls its
/// sockets or runs other actors, so this one takes a detour through the loop.
template <class Atom>
core::time_slicer redis_gateway_state::make_slicer() {
  auto yield = [this] {
    self_->loop()->post([to = caf::actor{self_}] {
      caf::anon_send(to, Atom::value);
    });
  };
  return {uptime_us, yield};
}

redis_gateway_state::redis_gateway_state()
  : slicer_(make_slicer<slice_atom>()), fan_out_(make_slicer<fan_out_atom>()),
    blocked_(*this, [] {
      return uptime_us() / 1000;
    }) {}

caf::behavior
redis_gateway_state::start(pointer self,
                           const std::shared_ptr<redis_gateway_config>& config,
                           const redis_worker& with) {
  self_ = self;
  config_ = config;
  with_ = with;
  const auto& worker = with.node->worker;
  view_ = with.node->newest_view();
  mail_.emplace(*this, worker.index, worker.count());
  memory_.emplace(shared().client_buffers, config_->client_answer_bytes);
  scripts_.emplace(shared());
  pubsub_.emplace(*this, shared(), worker.index, [this] {
    return !fan_out_.has_time();
  });
  links_.emplace(pubsub_->bus(), with.node);
  random_.seed(std::random_device{}());
  start_access();
  factory_.emplace(socket_loop(self), connection_settings());
  return make_behavior();
}

caf::behavior redis_gateway_state::make_behavior() {
  return {
    [this](accepted_client& x) {
      welcome(std::move(x));
    },
    [this](const caf::io::new_data_msg& x) {
      take(x.handle, x.buf);
    },
    [this](const caf::io::connection_closed_msg& x) {
      client_left(x.handle);
    },
    [this](const caf::io::data_transferred_msg& x) {
      transferred(x);
    },
    [this](client_answers& x) {
      for (auto& a : x.answers)
        slicer_.run([this, answer = std::move(a)]() mutable {
          board_.answer(std::move(answer), now_ms());
        });
      flush();
    },
    [this](const worker_actors& brokers) {
      mail_->connect(brokers);
      if (is_first())
        listen(brokers);
    },
    [this](worker_tasks& x) {
      refresh_view();
      mail_->receive(std::move(x));
      flush();
    },
    [this](slice_atom) {
      slicer_.next_slice();
      flush();
    },
    [this](resend_atom) {
      retry_armed_ = false;
      flush();
    },
    [this](go_atom) {
      armed_ = false;
      flush();
    },
    [this](fan_out_atom) {
      fan_out_.next_slice();
      flush();
    },
    [this](reload_users_atom) {
      reload_users();
      flush();
    },
    [this](gossip_frame& frame) {
      refresh_view();
      pubsub_->bus().receive(frame.peer, std::move(frame.message));
      flush();
    },
    [this](peer_up_atom, uint16_t peer, gossip_link_actor& link) {
      links_->up(peer, std::move(link));
    },
    [this](peer_down_atom, uint16_t peer) {
      links_->down(peer);
      flush();
    },
    [this](tick_atom) {
      tick();
    },
  };
}

void redis_gateway_state::client_left(handle x) {
  auto i = connections_.find(x);
  if (i == connections_.end())
    return;
  leaving_.push_back({i->second.session, i->second.admission});
  connections_.erase(i);
  leaving_.back().session->client_left();
  flush();
}

void redis_gateway_state::transferred(const caf::io::data_transferred_msg& x) {
  auto i = connections_.find(x.handle);
  if (i == connections_.end())
    return;
  i->second.heard_ms = now_ms();
  if (x.remaining > 0)
    return;
  i->second.congested = false;
  self_->ack_writes(x.handle, false);
  send(x.handle, i->second);
  flush();
}

network::middleman_config redis_gateway_state::connection_settings() {
  network::middleman_config doors;
  doors.tls = config_->tls;
  doors.warn = [log = with_.node->log](const std::string& what) {
    log->warn("redis-gateway: {}", what);
  };
  doors.identified = [this](handle x, const core::transport_identity& peer) {
    auto i = connections_.find(x);
    if (i != connections_.end()
        && !access_->assign(i->second.session->client(),
                            access_->rights_of(peer)))
      i->second.session->kill(
        "its user has as many connections as redis.clients allows");
  };
  doors.handshake_limit = std::max(doors.handshake_limit / workers().count(),
                                   min_worker_handshakes);
  return doors;
}

void redis_gateway_state::listen(const worker_actors& brokers) {
  auto doors = connection_settings();
  doors.hand_off = [to = std::make_shared<redis_acceptor>(
                      brokers, config_->max_clients)](int socket) {
    to->accept(socket);
  };
  if (auto doorman = network::make_shared_doorman(socket_loop(self_),
                                                  config_->socket, doors))
    self_->add_doorman(std::move(doorman));
  else
    self_->quit(caf::make_error(caf::sec::cannot_open_port,
                                "too many open files; raise ulimit -n"));
}

void redis_gateway_state::start_access() {
  auto& node = *with_.node;
  redis::port_access::services services;
  services.check_password = [this](login_attempt&& x, const auto& done) {
    check_password(std::move(x), done);
  };
  services.count_failed_login = [&node] {
    ++node.worker.counters.failed_logins;
  };
  services.count_refusal = [&node] {
    ++node.worker.counters.denied_requests;
  };
  services.info = [&node](const std::string& line) {
    node.log->info("{}", line);
  };
  services.warn = [&node](const std::string& line) {
    node.log->warn("{}", line);
  };
  core::port_policy policy{{view_, &view_->epoch().access},
                           config_->users.users(),
                           {config_, &config_->databases}};
  access_.emplace(*this, std::move(policy), std::move(services));
}

void redis_gateway_state::check_password(
  login_attempt x, const redis::port_access::login_handler& done) {
  auto finish = [this, done](const core::login_result& result) {
    refresh_view();
    done(result);
    flush();
  };
  self_
    ->request(caf::actor_cast<caf::actor>(with_.authenticator), login_timeout,
              std::move(x))
    .then(finish, [finish](const caf::error&) {
      finish({core::login_outcome::busy, {}});
    });
}

void redis_gateway_state::refresh_view() {
  if (with_.node->cluster.newest_view == view_.get()
      && config_->users.is_current(access_->policy().file.get()))
    return;
  view_ = with_.node->newest_view();
  auto policy = access_->policy();
  policy.cluster = {view_, &view_->epoch().access};
  policy.file = config_->users.users();
  access_->adopt(std::move(policy));
}

void redis_gateway_state::reload_users() {
  auto& file = config_->users;
  if (file.path().empty())
    return;
  auto& log = *with_.node->log;
  if (auto problem = file.read(file.path()); !problem.empty())
    return log.warn("redis-gateway: keeping the current users: {}", problem);
  log.info("redis-gateway: reloaded the users from {}", file.path());
  refresh_view();
}

void redis_gateway_state::reject(handle x) {
  std::string text;
  core::write_reply(core::reply::error(redis::too_many_clients), 2, text);
  auto& out = self_->wr_buf(x);
  out.insert(out.end(), text.begin(), text.end());
  self_->flush(x);
  self_->close(x);
  ++monitor_.statistics.rejected_connections;
}

void redis_gateway_state::welcome(accepted_client accepted) {
  auto socket = factory_->adopt(accepted.socket->release());
  if (!socket)
    return;
  auto x = socket->hdl();
  self_->add_scribe(std::move(socket));
  self_->configure_read(x, caf::io::receive_policy::at_most(most_read));
  if (!accepted.admission)
    return reject(x);
  refresh_view();
  redis::redis_client client;
  client.id = accepted.id;
  client.address
    = self_->remote_addr(x) + ":" + std::to_string(self_->remote_port(x));
  // With TLS, the handshake then tells who the client is.
  using transport = core::transport_identity::kind;
  client.rights = access_->rights_of(
    {config_->tls ? transport::anonymous : transport::plaintext, {}});
  // The extra connections are for users other than the one that holds the rest.
  if (accepted.is_extra && client.rights->may().is_known())
    return reject(x);
  client_identity identity{"redis", with_.node->wall_us(), client.address, {}};
  auto& c = connections_[x];
  with_.node->worker.counters.redis_clients = connections_.size();
  c.heard_ms = now_ms();
  c.admission = std::move(accepted.admission);
  c.session = std::make_shared<redis::redis_session>(
    *this, std::move(client), config_->limits, [this, x] {
      if (auto i = connections_.find(x);
          i != connections_.end() && !i->second.dirty) {
        i->second.dirty = true;
        dirty_.push_back(x);
      }
    });
  c.registration
    = config_->clients->add(std::move(identity), c.session->activity());
}

void redis_gateway_state::take(handle x, const std::vector<char>& bytes) {
  auto i = connections_.find(x);
  if (i == connections_.end())
    return;
  refresh_view();
  auto session = i->second.session;
  i->second.heard_ms = now_ms();
  session->feed({bytes.data(), bytes.size()});
  if (session->is_full())
    set_halted(x, i->second, true);
  // Others may have sent something, too: one message for all.
  if (!armed_) {
    armed_ = true;
    self_->send(self_, go_atom::value);
  }
}

void redis_gateway_state::flush() {
  // Sending replies starts commands, and sending requests can fail commands.
  do {
    finish_leaving();
    while (!dirty_.empty())
      for (auto x : std::exchange(dirty_, {}))
        if (auto i = connections_.find(x); i != connections_.end())
          send(x, i->second);
    evict();
    send_requests();
    links_->flush();
  } while (pubsub_->resume() || !dirty_.empty());
  with_.node->worker.counters.redis_clients = connections_.size();
  memory_->report();
  mail_->flush();
}

void redis_gateway_state::send_requests() {
  // A quarter of the worker's limit is left to native clients.
  uint64_t limit = with_.node->worker.counters.load_limit;
  auto ops
    = board_.take_ops({limit - limit / 4, memory_->request_window()}, now_ms());
  if (board_.has_retries() && !std::exchange(retry_armed_, true))
    self_->delayed_send(self_, resend_period, resend_atom::value);
  if (ops.empty())
    return;
  auto me = caf::actor_cast<client_asker_actor>(caf::actor{self_});
  self_->send(caf::actor_cast<caf::actor>(with_.gateway),
              client_ops{me, std::move(ops)});
}

void redis_gateway_state::finish_leaving() {
  auto done = [](const admitted_client& client) {
    const auto& x = client.session;
    while (x->has_output())
      x->sent(x->output().size());
    return x->is_idle();
  };
  leaving_.erase(std::remove_if(leaving_.begin(), leaving_.end(), done),
                 leaving_.end());
}

void redis_gateway_state::send(handle x, connection& to) {
  to.dirty = false;
  if (auto why = to.session->kill_reason())
    return close_killed(x, *why);
  // What the socket does not take stays in its buffer.
  while (!to.congested && to.session->has_output()) {
    // A halted connection cannot start a write.
    set_halted(x, to, false);
    auto text = to.session->output().substr(0, most_sent);
    auto& out = self_->wr_buf(x);
    out.insert(out.end(), text.begin(), text.end());
    self_->flush(x);
    to.congested = !self_->wr_buf(x).empty();
    if (to.congested)
      self_->ack_writes(x, true);
    to.heard_ms = now_ms();
    to.session->sent(text.size());
  }
  release_write_buffer(x);
  if (to.session->ends())
    return disconnect(x);
  set_halted(x, to, to.session->is_full());
  send_messages(x, to);
}

void redis_gateway_state::send_messages(handle x, connection& to) {
  if (to.congested || to.session->unsent().backlog() == 0
      || std::exchange(to.awaits_fan_out, true))
    return;
  fan_out_.run([this, x] {
    auto i = connections_.find(x);
    if (i == connections_.end())
      return;
    i->second.awaits_fan_out = false;
    if (!i->second.congested)
      i->second.session->prepare_output(most_sent / 2);
    send(x, i->second);
  });
}

void redis_gateway_state::set_halted(handle x, connection& c, bool halted) {
  if (std::exchange(c.halted, halted) == halted)
    return;
  if (halted)
    self_->halt(x);
  else
    self_->trigger(x);
}

void redis_gateway_state::release_write_buffer(handle x) {
  auto& buffer = self_->wr_buf(x);
  if (buffer.empty() && buffer.capacity() > core::byte_queue::kept_bytes)
    std::vector<char>{}.swap(buffer);
}

void redis_gateway_state::evict() {
  if (!memory_->is_exhausted())
    return;
  std::vector<std::pair<uint64_t, handle>> largest;
  for (const auto& [x, c] : connections_)
    if (memory_->must_release(c.session->memory_bytes()))
      largest.emplace_back(c.session->memory_bytes(), x);
  std::sort(largest.rbegin(), largest.rend());
  for (const auto& [bytes, x] : largest)
    if (memory_->must_release(bytes))
      drop(x, "client buffers exceed twice limits.answers-mb");
}

void redis_gateway_state::drop(handle x, const char* why) {
  with_.node->log->warn(
    "redis-gateway: disconnecting {}:{}, whose buffers use {} bytes: {}",
    self_->remote_addr(x), self_->remote_port(x),
    connections_.at(x).session->memory_bytes(), why);
  ++with_.node->worker.counters.clients_dropped;
  disconnect(x);
}

void redis_gateway_state::close_killed(handle x, std::string_view why) {
  if (!why.empty()) {
    with_.node->log->warn("redis-gateway: disconnecting {}: {}",
                          connections_.at(x).session->state().client.address,
                          why);
    ++with_.node->worker.counters.clients_dropped;
  }
  disconnect(x);
}

void redis_gateway_state::disconnect(handle x) {
  connections_.at(x).session->abandon();
  connections_.erase(x);
  self_->close(x);
}

void redis_gateway_state::tick() {
  refresh_view();
  blocked_.commands.tick();
  pubsub_->surveys().tick();
  monitor_.keys.tick();
  auto now = now_ms();
  if (now < next_sweep_ms_)
    return flush();
  next_sweep_ms_ = now + sweep_period_ms;
  links_->drop_removed(*view_);
  monitor_.statistics.sample(now);
  scripts_->refresh();
  if (is_first()) {
    access_->expire();
    if (config_->users.has_new_version())
      reload_users();
  }
  board_.expire(now - std::min(now, longest_answer_ms));
  for (auto i = connections_.begin(); i != connections_.end();) {
    auto x = i->first;
    auto& c = (i++)->second;
    // Time spent waiting for the node does not count against the client.
    auto silent_ms = c.congested || c.session->is_idle()
                       ? now - std::min(now, c.heard_ms)
                       : 0;
    if (memory_->is_stalled(c.session->memory_bytes(),
                            c.session->unsent().size(), silent_ms)) {
      drop(x, "the client has stopped reading or sending");
    } else if (config_->idle_ms != 0 && silent_ms > config_->idle_ms
               && !pubsub_->subscriptions().contains(
                 c.session->state().client.id)) {
      disconnect(x);
    } else {
      // The client's limits rise when other clients release memory.
      c.session->sent(0);
      send(x, c);
    }
  }
  flush();
}

void redis_gateway_state::ask(std::vector<client_op> ops, answers_to done) {
  board_.add(std::move(ops), std::move(done), now_ms());
}

void redis_gateway_state::count_command(size_t database, client_verb verb,
                                        errc outcome, uint64_t duration_us) {
  auto& worker = with_.node->worker;
  const auto& keyspace = config_->databases[database];
  auto id = core::keyspace_id(keyspace);
  count_request(config_->latencies[worker.index]->of(id, keyspace),
                worker.counters, verb, outcome, duration_us);
  // Other policies count at the coordinator.
  if (const auto* ks = view_->find_keyspace(id);
      ks != nullptr && ks->is_linearizable() && verb != client_verb::scan)
    ++(verb == client_verb::put ? worker.counters.puts : worker.counters.gets);
}

void redis_gateway_state::empty_keyspace(const std::string& keyspace,
                                         redis::reply_to done) {
  wire::KeyspaceRequest request;
  request.set_name(keyspace);
  request.set_alter(true);
  request.set_empty(true);
  self_
    ->request(caf::actor_cast<caf::actor>(with_.gateway), emptying_patience,
              std::move(request))
    .then(
      [this, done](const wire::KeyspaceReply& x) {
        done(x.code() == 0
               ? core::reply::ok()
               : flush_error(static_cast<errc>(x.code()), x.text()));
        flush();
      },
      [this, done](const caf::error&) {
        done(flush_error(errc::timed_out, "the flush timed out"));
        flush();
      });
}

std::map<uint32_t, core::member_index>
redis_gateway_state::leaders(uint32_t keyspace) const {
  std::map<uint32_t, core::member_index> result;
  auto replicas = with_.node->cluster.partitions();
  for (const auto& x : *replicas)
    if (x.keyspace == keyspace && x.leader)
      result.emplace(x.partition, *x.leader);
  return result;
}

uint16_t redis_gateway_state::redis_port(core::member_index m) const {
  const auto& node = *with_.node;
  if (m == node.self)
    return node.announced_redis_port;
  // Clients would go on asking one that is gone.
  return node.cluster.peers[m].up ? node.cluster.peers[m].redis_port.load() : 0;
}

std::string redis_gateway_state::redis_address(core::member_index m) const {
  const auto& node = *with_.node;
  if (m == node.self && !node.announced_redis_host.empty())
    return node.announced_redis_host;
  auto announced = std::atomic_load(&node.cluster.peers[m].redis_host);
  return announced ? *announced : view().at(m).host;
}

std::map<std::string, std::string> redis_gateway_state::figures() const {
  auto result = process_figures(*with_.node,
                                (now_us() - config_->started_us) / 1'000'000);
  result["Clients"] += core::info_line("maxclients", config_->max_clients);
  return result;
}

std::map<std::string, std::string> redis_gateway_state::settings() const {
  return {
    {"maxclients", std::to_string(config_->max_clients)},
    {"port", std::to_string(with_.node->redis_port)},
    {"proto-max-bulk-len", std::to_string(config_->limits.argument_bytes)},
    {"timeout", std::to_string((config_->idle_ms + 999) / 1000)}};
}

caf::behavior redis_gateway(redis_gateway_state::pointer self,
                            const std::shared_ptr<redis_gateway_config>& config,
                            const redis_worker& with) {
  return self->state.start(self, config, with);
}

} // namespace covey::runtime
