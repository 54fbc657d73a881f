
#include "covey/runtime/redis/redis_port.hpp"

#include "covey/actors/redis/base/shared_port_state.hpp"
#include "covey/runtime/port_opening.hpp"

namespace covey::runtime {

namespace {

std::optional<int> listen_at(const node_config& config, uint16_t port,
                             port_config& out) {
  auto socket = caf::io::network::new_tcp_acceptor_impl(
    port, listen_host(config.node, config.redis).c_str(), true);
  if (!socket)
    return std::nullopt;
  out.other_socket_owners.emplace_back(*socket);
  return out.other_sockets.emplace_back(*socket);
}

} // namespace

std::shared_ptr<redis_gateway_config> open_redis_port(const node_config& config,
                                                      storage::failure& error) {
  const auto& at = config.redis;
  auto out = std::make_shared<redis_gateway_config>();
  out->protocol = "redis";
  // The node may lead partitions, so it reports their events even without a
  // port.
  if (at.port == 0)
    return out;
  auto notifications
    = core::notification_flags::parse(at.notify_keyspace_events);
  if (!notifications)
    error.text = "redis.notify-keyspace-events has an unknown letter; use "
                 "those of Ag$lshzxeKEtmdn";
  else if (!at.users_file.empty())
    error = out->users.read(at.users_file);
  if (!error.text.empty() || !open_port_socket(config, at, *out, error))
    return nullptr;
  if (at.sentinel_port != 0
      && !(out->sentinel_socket = listen_at(config, at.sentinel_port, *out))) {
    error = why_no_other_port(config, at.sentinel_port, "redis.sentinel-port");
    return nullptr;
  }
  if (at.cluster_port != 0
      && !(out->cluster_socket = listen_at(config, at.cluster_port, *out))) {
    auto why = why_no_other_port(config, at.cluster_port, "redis.cluster-port");
    if (!config.is_cluster_port_implied) {
      error = std::move(why);
      return nullptr;
    }
    out->cluster_port_problem = std::move(why.text);
  }
  if (out->cluster_socket)
    out->cluster_port = at.announce_cluster_port != 0 ? at.announce_cluster_port
                                                      : at.cluster_port;
  out->advertises_cluster_ports = config.advertises_cluster_port;
  out->max_key_bytes = config.limits.key_bytes;
  out->takes_extra_clients = true;
  out->tracking_table_bytes = config.memory.queue_mb << 20;
  out->cluster = at.cluster;
  out->slowlog_us = at.slowlog_us;
  out->close_when_cut_off = at.close_when_cut_off;
  out->sentinel_names = at.sentinel_names;
  out->notifications = *notifications;
  return out;
}

decltype(wiring_options::redis_port)
redis_port_starter(caf::actor_system& sys,
                   std::shared_ptr<redis_gateway_config> config) {
  return [&sys, config = std::move(config),
          shared = std::shared_ptr<redis::shared_port_state>{}](
           const node_context_ptr& node, event_loop* loop,
           const local_gateway_actor& to,
           const authenticator_actor& logins) mutable {
    const auto& worker = node->worker;
    if (worker.index == 0) {
      if (!config->cluster_port_problem.empty())
        node->log->warn(
          "redis-gateway: serving no port for cluster clients: {}",
          std::exchange(config->cluster_port_problem, {}));
      shared = std::make_shared<redis::shared_port_state>(
        worker.count(), worker.answers->limit(), worker.answers->limit(),
        config->max_clients);
      shared->tracking_table_bytes = config->tracking_table_bytes;
      shared->cluster_port = config->cluster_port;
      shared->advertises_cluster_ports = config->advertises_cluster_ports;
    }
    return caf::actor_cast<ticked_actor>(
      spawn_on(sys, loop, redis_gateway, config,
               redis_worker{node, shared, to, logins}));
  };
}

} // namespace covey::runtime
