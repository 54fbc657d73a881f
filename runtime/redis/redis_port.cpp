#include "covey/runtime/redis/redis_port.hpp"

#include "covey/runtime/port_opening.hpp"

namespace covey::runtime {

std::shared_ptr<redis_gateway_config> open_redis_port(const node_config& config,
                                                      storage::failure& error) {
  const auto& at = config.redis;
  auto out = std::make_shared<redis_gateway_config>();
  auto notifications
    = core::notification_flags::parse(at.notify_keyspace_events);
  if (!notifications)
    error.text = "redis.notify-keyspace-events has an unknown letter; use "
                 "those of Ag$lshzxeKEtmdn";
  else if (!at.users_file.empty())
    error = out->users.read(at.users_file);
  if (!error.text.empty() || !open_port_socket(config, at, *out, error))
    return nullptr;
  if (at.sentinel_port != 0) {
    auto socket = caf::io::network::new_tcp_acceptor_impl(
      at.sentinel_port, listen_host(config.node, at).c_str(), true);
    if (!socket) {
      error = why_no_sentinel_port(config);
      return nullptr;
    }
    out->second_socket = *socket;
    out->second_socket_owner.emplace(*socket);
  }
  out->protocol = "redis";
  out->max_key_bytes = config.limits.key_bytes;
  out->takes_extra_clients = true;
  out->limits.argument_bytes = config.limits.value_bytes;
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
      shared = std::make_shared<redis::shared_port_state>(
        worker.count(), worker.answers->limit(), worker.answers->limit(),
        config->max_clients);
      shared->tracking_table_bytes = config->tracking_table_bytes;
    }
    return caf::actor_cast<ticked_actor>(
      spawn_on(sys, loop, redis_gateway, config,
               redis_worker{node, shared, to, logins}));
  };
}

} // namespace covey::runtime
