
#include "covey/runtime/redis/redis_gateway.hpp"

#include "covey/actors/node/clients/audience_slot.hpp"
#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/core/redis/resp_writer.hpp"
#include "covey/core/values/value_limits.hpp"
#include "covey/messages/bus_lifecycle.hpp"

namespace covey::runtime {

namespace {

/// The leaders of this node have reported changes.
using changes_atom = caf::atom_constant<caf::atom("changes")>;

constexpr auto emptying_patience = std::chrono::seconds{10};

bool is_first_worker(const node_context& node) {
  return node.worker.index == redis::port_workers::first;
}

} // namespace

caf::behavior redis_gateway_state::start(
  pointer actor, const std::shared_ptr<redis_gateway_config>& settings,
  const redis_worker& with) {
  self_ = actor;
  with_ = with;
  attach(settings, with.node);
  join_workers(with.shared, with.node->worker.index);
  port_protocol& protocol = *this;
  broker_.emplace(*actor, *actor->loop(), *settings,
                  port_worker{with.node, with.gateway, shared().client_buffers},
                  protocol, *this);
  mail_.emplace(workers(), broker_->slicer());
  start_port();
  links_.emplace(*this, *port_, with.node);
  if (is_first_worker(node())) {
    const auto& changes = node().cluster.partition_hosts.changes;
    changes->set_reader([address = actor->address()] {
      if (auto reader = caf::actor_cast<caf::actor>(address))
        caf::anon_send(reader, changes_atom::value);
    });
    node().cluster.partition_hosts.audience->assign(shared().subscribers);
    port_->changes.attach(changes, settings->notifications);
  }
  return broker_->handlers().or_else(handlers());
}

caf::message_handler redis_gateway_state::handlers() {
  return {
    [this](const worker_actors& brokers) {
      mail_->connect(brokers);
      if (is_first_worker(node()))
        broker_->listen(brokers);
    },
    [this](worker_tasks& x) {
      refresh();
      mail_->receive(std::move(x));
      broker_->flush();
    },
    [this](reload_users_atom) {
      reload_users();
      broker_->flush();
    },
    [this](changes_atom) {
      refresh();
      broker_->flush();
    },
    [this](slow_log_atom, uint32_t count) {
      auto to = self_->make_response_promise();
      port_->monitor.list_slow_commands(count,
                                        [to](slow_command_list x) mutable {
                                          to.deliver(std::move(x));
                                        });
      broker_->flush();
      return to;
    },
    [this](gossip_frame& frame) {
      refresh();
      port_->bus.receive(frame.peer, std::move(frame.message));
      broker_->flush();
    },
    [this](peer_up_atom, uint16_t peer, gossip_link_actor& link) {
      links_->up(peer, std::move(link));
      broker_->flush();
    },
    [this](peer_down_atom, uint16_t peer) {
      links_->down(peer);
      broker_->flush();
    },
    [this](refused_atom, uint16_t peer, bool is_refused) {
      port_->streams.note_refusal(peer, is_refused);
    },
    [this](end_log_atom) {
      auto ended = self_->make_response_promise();
      links_->end_log([ended]() mutable {
        ended.deliver(true);
      });
      refresh();
      broker_->flush();
      return ended;
    },
    [this](tick_atom) {
      tick();
      broker_->flush();
    },
  };
}

std::shared_ptr<port_session>
redis_gateway_state::open_session(new_client accepted) {
  redis::redis_client client;
  client.id = accepted.id;
  client.is_on_sentinel_port = accepted.listener == config().sentinel_socket;
  client.is_on_cluster_port = accepted.listener == config().cluster_socket;
  client.address = std::move(accepted.address);
  // With TLS, the handshake then tells who the client is.
  using transport = core::transport_identity::kind;
  client.rights = port_->access.rights_of(
    {config().tls ? transport::anonymous : transport::plaintext, {}});
  if (accepted.is_extra && client.rights->may().is_known())
    return nullptr;
  core::resp_parser::limits limits;
  limits.argument_bytes = config().max_value_bytes;
  limits.command_bytes
    = core::with_room_for_value(limits.command_bytes, limits.argument_bytes);
  return port_->open_session(std::move(client), limits,
                             std::move(accepted.on_output));
}

std::string redis_gateway_state::reject_client() {
  ++port_->monitor.statistics.rejected_connections;
  std::string result;
  core::write_reply(core::reply::error(redis::too_many_clients), 2, result);
  return result;
}

void redis_gateway_state::identify(port_session& session,
                                   const core::transport_identity& peer) {
  auto& client = static_cast<redis::redis_session&>(session).client();
  if (!port_->access.assign(client, port_->access.rights_of(peer)))
    session.kill("its user has as many connections as redis.clients allows");
}

bool redis_gateway_state::send_collected() {
  links_->flush();
  return port_->resume();
}

void redis_gateway_state::end_turn(size_t connections) {
  node().worker.counters.redis_clients = connections;
  mail_->flush();
}

void redis_gateway_state::start_port() {
  const auto& context = node();
  redis::port_access::services services;
  services.check_password = [this](login_attempt&& x, const auto& done) {
    broker_->check_password(with_.authenticator, std::move(x), done);
  };
  services.audit = [&context](const audit_entry& x) {
    record_audit(context, x);
  };
  services.info = [&context](const std::string& line) {
    context.log->info("{}", line);
  };
  services.warn = [&context](const std::string& line) {
    context.log->warn("{}", line);
  };
  const auto& newest = adopt_newest_view();
  core::port_policy policy{
    {newest, &newest->epoch().access},
    config().users.users(),
    set_databases(
      core::served_keyspaces(newest->epoch(), context.ports).databases)};
  auto is_fan_out_busy = [this] {
    return !broker_->has_fan_out_time();
  };
  auto now_ms = [] {
    return uptime_us() / 1000;
  };
  port_.emplace(
    *this, redis::worker_port::node_services{
             std::move(policy), std::move(services), is_fan_out_busy, now_ms});
  auto& failover = port_->failover;
  failover.closes_connections = config().close_when_cut_off;
  failover.has_one_master = config().sentinel_socket.has_value();
  auto& names = failover.master_names = config().sentinel_names;
  if (const auto& cluster = newest->epoch().cluster;
      std::find(names.begin(), names.end(), cluster) == names.end())
    names.push_back(cluster);
}

void redis_gateway_state::refresh() {
  if (node().cluster.newest_view == &view()
      && config().users.is_current(port_->access.policy().file.get()))
    return;
  const auto& newest = adopt_newest_view();
  auto policy = port_->access.policy();
  policy.cluster = {newest, &newest->epoch().access};
  policy.file = config().users.users();
  policy.databases = set_databases(
    core::served_keyspaces(newest->epoch(), node().ports).databases);
  port_->access.adopt(std::move(policy));
}

void redis_gateway_state::reload_users() {
  auto& file = config().users;
  if (file.path().empty())
    return;
  auto& log = *with_.node->log;
  if (auto problem = file.read(file.path()); !problem.empty())
    return log.warn("redis-gateway: keeping the current users: {}", problem);
  log.info("redis-gateway: reloaded the users from {}", file.path());
  refresh();
}

void redis_gateway_state::tick() {
  refresh();
  port_->tick();
  port_->monitor.follow_threshold(config().slowlog_us);
  if (is_first_worker(node())) {
    links_->tick();
    port_->changes.tick();
  }
  if (!broker_->sweep())
    return;
  port_->monitor.statistics.sample(node().wall_us() / 1000);
  port_->sweep();
  if (is_first_worker(node()) && config().users.has_new_version())
    reload_users();
}

void redis_gateway_state::empty_keyspace(const std::string& keyspace,
                                         reply_to done) {
  broker_->empty_keyspace(
    keyspace, emptying_patience,
    [done = std::move(done)](const request_failure& x) {
      if (x.code == errc::timed_out)
        return done(redis::error_of(
          {x.code, true,
           x.text + "; it may still complete, so check DBSIZE first"}));
      done(x.code == errc::none
             ? core::reply::ok()
             : core::reply::failure({x.code, false, "ERR " + x.text}));
    });
}

caf::behavior redis_gateway(redis_gateway_state::pointer self,
                            const std::shared_ptr<redis_gateway_config>& config,
                            const redis_worker& with) {
  // The gateway has exited already, so the supervisor restarts both.
  if (with.node->worker.gate.expired())
    return {};
  return self->state.start(self, config, with);
}

} // namespace covey::runtime
