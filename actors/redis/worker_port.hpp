// One worker of a Redis port: builds its services, and opens its sessions.

#pragma once

#include "covey/actors/redis/commands/key_counts.hpp"
#include "covey/actors/redis/services/client_queries.hpp"
#include "covey/actors/redis/session/redis_session.hpp"
#include "covey/core/redis/resp_parser.hpp"

namespace covey::redis {

/// Only its owner, and tests, use its members. Every other part of the port is
/// given the services that it needs.
class worker_port {
public:
  /// What the owner provides, besides the host.
  struct node_services {
    core::port_policy policy;
    port_access::services access;
    /// Whether messages wait for CPU time to be written.
    std::function<bool()> is_fan_out_busy;
    /// Monotonic, and exact.
    std::function<uint64_t()> now_ms;
  };

  /// `host` outlives the port, which outlives its sessions.
  worker_port(redis_host& host, node_services node);
  worker_port(const worker_port&) = delete;
  worker_port& operator=(const worker_port&) = delete;

  std::shared_ptr<redis_session>
  open_session(redis_client client, const core::resp_parser::limits& limits,
               std::function<void()> on_output);
  /// Implements `keyspace_host::deliver_events`.
  void deliver_events(uint32_t keyspace, core::operation_events events,
                      std::function<void()> then);
  /// Continues what has been waiting. Returns false if there was nothing to do.
  bool resume();
  void tick();
  /// Call it about once a second.
  void sweep();

  core::message_bus bus;
  core::message_streams streams;
  client_directory clients;
  cluster_subscribers everywhere;
  local_subscribers subscribers;
  message_publisher publisher;
  cluster_surveys surveys;
  tracking_redirects redirects;
  client_tracking tracking;
  key_notifications changes;
  blocking_commands waiters;
  bus_router router;
  blocked_clients blocked;
  command_feed feed;
  client_roles roles;
  client_queries queries;
  port_monitor monitor;
  port_access access;
  failover_watch failover;
  slot_redirects moved_slots;
  known_scripts scripts;
  function_cache functions;
  script_calls calls;
  command_runner runner;
  command_gate gate;
  command_observers observers;
  command_outcomes outcomes;
  command_slots slots;
  port_key_counts counts;

private:
  core::message_streams::owner stream_owner();
  void answer(const cluster_surveys::query& x, reply_to done);

  redis_host& host_;
  redis_session::services for_sessions_;
};

} // namespace covey::redis
