// The Redis port: clients of that protocol, in the node's own language.

#pragma once

#include "covey/actors/frontend/client_registry.hpp"
#include "covey/actors/frontend/request_board.hpp"
#include "covey/actors/node/node_context.hpp"
#include "covey/actors/redis/blocked_clients.hpp"
#include "covey/actors/redis/port_access.hpp"
#include "covey/actors/redis/pubsub_hub.hpp"
#include "covey/actors/redis/redis_session.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/network/tls_context.hpp"
#include "covey/runtime/node_clocks.hpp"
#include "covey/runtime/redis/bus_links.hpp"
#include "covey/runtime/redis/redis_users.hpp"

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

struct redis_gateway_config {
  authenticator_actor authenticator;
  /// The listening socket. It outlives the broker, so new connections wait in
  /// its backlog during a restart.
  int socket = -1;
  std::optional<caf::detail::socket_guard> socket_owner;
  /// Null: plain connections.
  network::tls_context_ptr tls;
  /// limits.client-answer-mb.
  uint64_t client_answer_bytes = 16 << 20;
  size_t max_clients = 10'000;
  /// 0: clients may be silent for as long as they like.
  uint64_t idle_ms = 0;
  core::resp_parser::limits limits;
  std::vector<std::string> databases;
  bool cluster = true;
  redis_users users;
  node_context_ptr node;
  std::shared_ptr<client_registry> clients;
  uint64_t started_us = uptime_us();
};

/// Makes the broker read redis.users-file again.
using reload_users_atom = caf::atom_constant<caf::atom("users")>;

/// A broker of CAF's: its connections are handled by the thread that runs the
/// data path, so that a request changes threads nowhere.
class redis_gateway_state : public redis::redis_host {
public:
  using pointer = caf::stateful_actor<redis_gateway_state, caf::io::broker>*;

  static inline constexpr const char* name = "redis-gateway";

  explicit redis_gateway_state(caf::io::broker* self);

  caf::behavior start(const std::shared_ptr<redis_gateway_config>& config,
                      const local_gateway_actor& gateway);

  void ask(std::vector<client_op> ops, answers_to done) override;
  void empty_keyspace(const std::string& name, redis::reply_to done) override;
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
    return config_->node->self;
  }
  bool is_up(core::member_index m) const override {
    return m == self() || config_->node->cluster.peers[m].up;
  }
  std::map<uint32_t, core::member_index>
  leaders(uint32_t keyspace) const override;
  uint16_t redis_port(core::member_index m) const override;
  std::string redis_address(core::member_index m) const override;
  bool is_cluster() const override {
    return config_->cluster;
  }
  uint64_t date_ms() const override {
    return config_->node->date_us() / 1000;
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
  core::script_cache& scripts() override {
    return scripts_;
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
  struct connection {
    std::shared_ptr<redis::redis_session> session;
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
    return config_->node->wall_us() / 1000;
  }
  bool listen();
  void start_access();
  void check_password(login_attempt x,
                      const redis::port_access::login_handler& done);
  /// Adopts the newest view and its users.
  void refresh_view();
  void reload_users();
  void welcome(handle x);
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

  caf::io::broker* self_;
  std::shared_ptr<redis_gateway_config> config_;
  view_ptr view_;
  std::optional<redis::port_access> access_;
  // A session's destructor uses these two.
  std::unordered_map<uint64_t, redis::redis_session*> sessions_;
  std::optional<redis::pubsub_hub> pubsub_;
  std::optional<bus_links> links_;
  redis::port_monitor monitor_{*this};
  std::unordered_map<handle, connection> connections_;
  std::vector<handle> dirty_;
  std::vector<std::shared_ptr<redis::redis_session>> leaving_;
  request_board board_;
  local_gateway_actor gateway_;
  uint64_t next_sweep_ms_ = 0;
  core::script_cache scripts_;
  std::optional<core::client_memory> memory_;
  core::time_slicer slicer_;
  /// Writes to subscribers, so that commands do not queue behind that.
  core::time_slicer fan_out_;
  redis::blocked_clients blocked_;
  std::mt19937_64 random_;
  uint64_t last_client_ = 0;
  bool armed_ = false;
  bool retry_armed_ = false;
};

/// Spawn with `sys.middleman().spawn_broker(redis_gateway, config, gateway)`.
caf::behavior redis_gateway(redis_gateway_state::pointer self,
                            const std::shared_ptr<redis_gateway_config>& config,
                            const local_gateway_actor& gateway);

} // namespace covey::runtime
