// The actor that serves the Redis clients of one worker.

#pragma once

#include "covey/actors/redis/worker_port.hpp"
#include "covey/runtime/ports/port_broker.hpp"
#include "covey/runtime/redis/bus_links.hpp"
#include "covey/runtime/redis/redis_node.hpp"
#include "covey/runtime/redis/worker_mail.hpp"

#include <caf/stateful_actor.hpp>

#include <memory>
#include <optional>
#include <unordered_map>

namespace covey::runtime {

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
class redis_gateway_state : public redis_node, port_protocol {
public:
  using pointer = loop_actor<redis_gateway_state, caf::io::broker>*;

  static inline constexpr const char* name = "redis-gateway";

  caf::behavior start(pointer actor,
                      const std::shared_ptr<redis_gateway_config>& settings,
                      const redis_worker& with);

  void ask(client_op&& op, answer_to done) override {
    broker_->ask(std::move(op), std::move(done));
  }
  std::optional<core::reply> charge_request(uint32_t keyspace,
                                            rate_pause* pause) override {
    return broker_->charge_request(keyspace, pause);
  }
  void empty_keyspace(const std::string& keyspace, reply_to done) override;
  void deliver_events(uint32_t keyspace, core::operation_events events,
                      std::function<void()> then) override {
    port_->deliver_events(keyspace, std::move(events), std::move(then));
  }
  const core::client_memory& memory() const override {
    return broker_->memory();
  }
  core::time_slicer& slicer() override {
    return broker_->slicer();
  }

private:
  std::shared_ptr<port_session> open_session(new_client accepted) override;
  std::string reject_client() override;
  void identify(port_session& session,
                const core::transport_identity& peer) override;
  /// Adopts the newest view and users.
  void refresh() override;
  bool send_collected() override;
  void end_turn(size_t connections) override;

  caf::message_handler handlers();
  void start_port();
  void reload_users();
  void tick();

  pointer self_ = nullptr;
  redis_worker with_;
  std::optional<worker_mail> mail_;
  /// It must outlive the sessions, which `broker_` owns.
  std::optional<redis::worker_port> port_;
  std::optional<bus_links> links_;
  std::optional<port_broker> broker_;
};

/// Spawn with `spawn_on`.
caf::behavior redis_gateway(redis_gateway_state::pointer self,
                            const std::shared_ptr<redis_gateway_config>& config,
                            const redis_worker& with);

} // namespace covey::runtime
