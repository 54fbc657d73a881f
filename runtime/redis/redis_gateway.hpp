// The Redis port: clients of that protocol, in the node's own language.

#pragma once

#include "covey/actors/frontend/client_registry.hpp"
#include "covey/actors/frontend/request_board.hpp"
#include "covey/actors/node/node_context.hpp"
#include "covey/actors/node/ttl_clock.hpp"
#include "covey/actors/redis/blocked_clients.hpp"
#include "covey/actors/redis/known_scripts.hpp"
#include "covey/actors/redis/port_access.hpp"
#include "covey/actors/redis/pubsub_hub.hpp"
#include "covey/actors/redis/redis_session.hpp"
#include "covey/actors/requests/request_latencies.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/loop_actor.hpp"
#include "covey/messages/network/connection_factory.hpp"
#include "covey/messages/network/tls_context.hpp"
#include "covey/runtime/node_clocks.hpp"
#include "covey/runtime/redis/bus_links.hpp"
#include "covey/runtime/redis/redis_acceptor.hpp"
#include "covey/runtime/redis/redis_users.hpp"
#include "covey/runtime/redis/worker_mail.hpp"

#include <caf/detail/socket_guard.hpp>
#include <caf/io/broker.hpp>
#include <caf/stateful_actor.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <unordered_map>
#include <vector>

namespace covey::runtime {

/// The same for all workers. Only `users` changes after they have started.
struct redis_gateway_config {
  /// The listening socket. It outlives the broker, so new connections wait in
  /// its backlog during a restart.
  int socket = -1;
  std::optional<caf::detail::socket_guard> socket_owner;
  /// Null: plain connections.
  network::tls_context_ptr tls;
  /// limits.client-answer-mb.
  uint64_t client_answer_bytes = 16 << 20;
  size_t max_key_bytes = 1024;
  size_t max_clients = 10'000;
  /// 0: clients may be silent for as long as they like.
  uint64_t idle_ms = 0;
  core::resp_parser::limits limits;
  std::vector<std::string> databases;
  bool cluster = true;
  redis_users users;
  std::shared_ptr<client_registry> clients;
  /// By worker.
  worker_latencies latencies;
  uint64_t started_us = uptime_us();
};

/// What one broker works with.
struct redis_worker {
  node_context_ptr node;
  std::shared_ptr<redis::shared_port_state> shared;
  local_gateway_actor gateway;
  authenticator_actor authenticator;
};

/// Makes the first worker's broker read redis.users-file again.
using reload_users_atom = caf::atom_constant<caf::atom("users")>;

/// One worker's broker, on that worker's event loop. The first worker's also
/// accepts all connections and talks to the other nodes.
class redis_gateway_state : public redis::redis_host {
public:
  using pointer = loop_actor<redis_gateway_state, caf::io::broker>*;

  static inline constexpr const char* name = "redis-gateway";

  redis_gateway_state();

  caf::behavior start(pointer self,
                      const std::shared_ptr<redis_gateway_config>& config,
                      const redis_worker& with);

  void ask(std::vector<client_op> ops, answers_to done) override;
  void empty_keyspace(const std::string& name, redis::reply_to done) override;
  void count_command(size_t database, client_verb verb, errc outcome,
                     uint64_t duration_us) override;
  void count_shared_writes(size_t count) override {
    with_.node->worker.counters.puts += count;
  }
  redis::port_workers& workers() override {
    return mail_->workers;
  }
  redis::shared_port_state& shared() override {
    return *with_.shared;
  }
  redis::port_access& access() override {
    return *access_;
  }
  redis::pubsub_hub& pubsub() override {
    return *pubsub_;
  }
  redis::port_monitor& monitor() override {
    return monitor_;
  }
  std::unordered_map<uint64_t, redis::redis_session*>& sessions() override {
    return sessions_;
  }
  redis::blocked_clients& blocked() override {
    return blocked_;
  }
  const core::cluster_view& view() const override {
    return *view_;
  }
  core::member_index self() const override {
    return with_.node->self;
  }
  bool is_up(core::member_index m) const override {
    return m == self() || with_.node->cluster.peers[m].up;
  }
  std::map<uint32_t, core::member_index>
  leaders(uint32_t keyspace) const override;
  uint16_t redis_port(core::member_index m) const override;
  std::string redis_address(core::member_index m) const override;
  bool is_cluster() const override {
    return config_->cluster;
  }
  uint64_t date_ms() const override {
    return ttl_start_us(*with_.node) / 1000;
  }
  uint64_t now_us() const override {
    return uptime_us();
  }
  uint64_t random() override {
    return random_();
  }
  const std::vector<std::string>& databases() const override {
    return config_->databases;
  }
  size_t most_answer_bytes() const override {
    return 2 * config_->client_answer_bytes;
  }
  size_t max_key_bytes() const override {
    return config_->max_key_bytes;
  }
  redis::known_scripts& scripts() override {
    return *scripts_;
  }
  std::map<std::string, std::string> figures() const override;
  std::map<std::string, std::string> settings() const override;
  const core::client_memory& memory() const override {
    return *memory_;
  }
  core::time_slicer& slicer() override {
    return slicer_;
  }

private:
  using handle = caf::io::connection_handle;
  struct admitted_client {
    std::shared_ptr<redis::redis_session> session;
    std::shared_ptr<void> admission;
  };
  struct connection : admitted_client {
    client_registry::registration registration;
    uint64_t heard_ms = 0;
    bool dirty = false;
    /// Not read, for its session is full.
    bool halted = false;
    /// Its client has not taken yet what was sent.
    bool congested = false;
    /// Its messages wait in `fan_out_`.
    bool awaits_fan_out = false;
  };

  uint64_t now_ms() const {
    return with_.node->wall_us() / 1000;
  }
  bool is_first() const {
    return with_.node->worker.index == redis::port_workers::first;
  }
  template <class Atom>
  core::time_slicer make_slicer();
  caf::behavior make_behavior();
  network::middleman_config connection_settings();
  void listen(const worker_actors& brokers);
  void start_access();
  void check_password(login_attempt x,
                      const redis::port_access::login_handler& done);
  /// Adopts the newest view and users.
  void refresh_view();
  void reload_users();
  void welcome(accepted_client accepted);
  void reject(handle x);
  void client_left(handle x);
  void transferred(const caf::io::data_transferred_msg& x);
  void take(handle x, const std::vector<char>& bytes);
  /// Sends what sessions have for their clients, and requests to the gateway.
  void flush();
  void send(handle x, connection& to);
  /// May close the connection.
  void send_messages(handle x, connection& to);
  void send_requests();
  void set_halted(handle x, connection& c, bool halted);
  void release_write_buffer(handle x);
  /// Disconnects the largest clients while the memory budget is exhausted.
  void evict();
  /// Closes a connection for the memory it holds.
  void drop(handle x, const char* why);
  void close_killed(handle x, std::string_view why);
  void disconnect(handle x);
  /// Those who have gone were answered by nobody: what they have sent is done.
  void finish_leaving();
  void tick();

  pointer self_ = nullptr;
  std::shared_ptr<redis_gateway_config> config_;
  redis_worker with_;
  std::optional<worker_mail> mail_;
  std::optional<network::connection_factory> factory_;
  view_ptr view_;
  std::optional<redis::port_access> access_;
  // A session's destructor uses these two.
  std::unordered_map<uint64_t, redis::redis_session*> sessions_;
  std::optional<redis::pubsub_hub> pubsub_;
  std::optional<bus_links> links_;
  redis::port_monitor monitor_{*this};
  std::unordered_map<handle, connection> connections_;
  std::vector<handle> dirty_;
  std::vector<admitted_client> leaving_;
  request_board board_;
  uint64_t next_sweep_ms_ = 0;
  std::optional<redis::known_scripts> scripts_;
  std::optional<core::client_memory> memory_;
  core::time_slicer slicer_;
  /// Writes to subscribers, so that commands do not queue behind that.
  core::time_slicer fan_out_;
  redis::blocked_clients blocked_;
  std::mt19937_64 random_;
  bool armed_ = false;
  bool retry_armed_ = false;
};

/// Spawn with `spawn_on`.
caf::behavior redis_gateway(redis_gateway_state::pointer self,
                            const std::shared_ptr<redis_gateway_config>& config,
                            const redis_worker& with);

} // namespace covey::runtime
