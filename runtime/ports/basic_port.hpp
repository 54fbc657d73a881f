// The actor of a port whose protocol needs nothing but its sessions
// (docs/internals/design/ports.md).

#pragma once

#include "covey/actors/cache/cache_access.hpp"
#include "covey/actors/node/request_latencies.hpp"
#include "covey/actors/ports/basic_session.hpp"
#include "covey/runtime/ports/port_broker.hpp"

#include <caf/stateful_actor.hpp>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <unordered_map>

namespace covey::runtime {

/// A protocol's part of one worker. It outlives the worker's sessions.
struct basic_protocol {
  std::function<std::shared_ptr<identified_session>(session_start)>
    open_session;
  /// May be empty.
  std::function<void()> on_tick{};
  /// Called on every tick. While it returns true, the port has no clients. May
  /// be empty.
  std::function<bool()> is_out_of_service{};
};

/// What a protocol adds to the settings of its port.
struct basic_port_config : port_config {
  /// Runs on each worker once for each keyspace that the port serves. The
  /// arguments outlive the result.
  std::function<basic_protocol(port_host&, const std::string& keyspace,
                               const node_context& worker, request_latencies&)>
    start_protocol;
  std::string core::port_keyspaces::*keyspace = nullptr;
  /// What a client gets if the port has `max_clients` connections.
  std::string rejection;
  /// The port's requests wait out a stall; see `client_op::is_held`.
  bool holds_requests = false;
  /// Gets the number of connections.
  worker_state::counter connections = nullptr;
  worker_latencies latencies;
};

/// What one worker's actor works with.
struct basic_port_worker : port_worker {
  authenticator_actor authenticator;
  std::shared_ptr<node_cache> cache;
};

class basic_port_state : port_host, port_protocol {
public:
  using pointer = loop_actor<basic_port_state, caf::io::broker>*;

  static inline constexpr const char* name = "port";

  caf::behavior start(pointer actor,
                      const std::shared_ptr<const basic_port_config>& config,
                      const basic_port_worker& with);

private:
  /// Closes the connections if the port has got another keyspace.
  void follow_keyspace();

  void ask(client_op&& op, answer_to done) override;
  bool has_just_resumed() const override {
    return cache_ && cache_->has_just_resumed();
  }
  void count_shared_writes(size_t count) override {
    with_.node->worker.counters.puts += count;
  }
  std::optional<core::reply> charge_request(uint32_t keyspace,
                                            rate_pause* pause) override {
    return broker_->charge_request(keyspace, pause);
  }
  /// Nothing can wait for the keys or the messages of such a port.
  void deliver_events(uint32_t, core::operation_events,
                      std::function<void()> then) override {
    then();
  }
  const core::cluster_view& view() const override {
    return *cache_->view().cluster;
  }
  core::member_index self() const override {
    return with_.node->self;
  }
  bool is_up(core::member_index m) const override {
    return m == self() || with_.node->cluster.peers[m].up;
  }
  uint64_t date_ms() const override {
    return with_.node->date_us() / 1000;
  }
  uint64_t random() override {
    return random_();
  }
  const core::client_memory& memory() const override {
    return broker_->memory();
  }
  request_meter& meter() override {
    return with_.node->meter();
  }
  bool visit_local_item(uint32_t keyspace, std::string_view key, bool writes,
                        const item_visitor& visit) override;

  core::time_slicer& slicer() override {
    return broker_->slicer();
  }
  void refresh() override;
  const std::shared_ptr<const core::access_policy>& users() const override {
    return users_;
  }
  void check_password(login_attempt x, login_handler done) override {
    broker_->check_password(with_.authenticator, std::move(x), std::move(done));
  }
  void audit(const audit_entry& x) override {
    record_audit(*with_.node, x);
  }
  uint64_t now_us() const override {
    return cache_->now_us();
  }
  uint64_t elapsed_us(uint64_t since_us) const override {
    return with_.node->wall_us() - since_us;
  }
  void after(uint64_t delay_ms, std::function<void()> f) override;
  void end_request(uint32_t keyspace, uint64_t started_us,
                   ended_request x) override;
  void empty_keyspace(const std::string& keyspace, reply_to done) override;

  std::shared_ptr<port_session> open_session(new_client client) override;
  std::string reject_client() override {
    return config_->rejection;
  }
  void identify(port_session& session,
                const core::transport_identity& peer) override {
    static_cast<identified_session&>(session).identify(peer);
  }
  bool send_collected() override {
    return false;
  }
  void end_turn(size_t connections) override {
    with_.node->worker.counters.*config_->connections = connections;
  }

  pointer self_ = nullptr;
  std::shared_ptr<const basic_port_config> config_;
  basic_port_worker with_;
  std::optional<cache_access> cache_;
  std::shared_ptr<const core::access_policy> users_;
  std::mt19937_64 random_{std::random_device{}()};
  /// By keyspace. Requests for an earlier keyspace may still be running.
  std::map<std::string, basic_protocol> protocols_;
  basic_protocol* protocol_ = nullptr;
  /// The epoch by which `protocol_` was chosen.
  core::epoch_id protocol_epoch_;
  std::unordered_map<uint64_t, std::function<void()>> timers_;
  uint64_t last_timer_ = 0;
  bool is_out_of_service_ = false;
  std::optional<port_broker> broker_;
};

/// Spawn with `spawn_on`, and send it the `worker_actors` of its port.
caf::behavior basic_port(basic_port_state::pointer self,
                         const std::shared_ptr<const basic_port_config>& config,
                         const basic_port_worker& with);

} // namespace covey::runtime
