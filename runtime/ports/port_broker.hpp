// The part of a port's broker that is the same for every protocol
// (docs/internals/design/ports.md).

#pragma once

#include "covey/actors/node/quota_gate.hpp"
#include "covey/actors/ports/port_host.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/loop_actor.hpp"
#include "covey/messages/network/connection_factory.hpp"
#include "covey/runtime/ports/port_acceptor.hpp"
#include "covey/runtime/ports/port_connections.hpp"

#include <caf/message_handler.hpp>
#include <caf/response_promise.hpp>

#include <map>
#include <optional>

namespace covey::runtime {

/// What one worker's broker works with.
struct port_worker {
  node_context_ptr node;
  local_gateway_actor gateway;
  /// For the buffers of the clients of all workers.
  std::shared_ptr<core::node_budget> budget;
};

/// Accepts clients, runs their sessions in time slices, and sends their
/// requests to the executors in batches. The state of a protocol's actor owns
/// one, and adds `handlers` to its own.
class port_broker {
public:
  /// `self` runs on `loop`, where the worker's gateway has started. All
  /// references outlive this object.
  port_broker(caf::io::broker& self, event_loop& loop,
              const port_config& config, port_worker worker,
              port_protocol& protocol, keyspace_host& host);
  ~port_broker();
  port_broker(const port_broker&) = delete;
  port_broker& operator=(const port_broker&) = delete;

  caf::message_handler handlers();
  /// Accepts the clients of all `brokers`. Only one worker calls it.
  void listen(const worker_actors& brokers);
  /// Call it on every tick. Applies the timeouts if a second has passed, and
  /// returns whether it has.
  bool sweep();
  /// Sends what sessions have for their clients, and their requests.
  /// Each handler of the protocol that may run commands must end with it.
  void flush();

  /// Closes each connection after its running commands.
  void drain_sessions() {
    connections_.drain_sessions();
  }

  /// While this is on, connections are drained and new ones are reset.
  void refuse_clients(bool is_on);

  /// The request waits while the node is overloaded.
  void ask(client_op&& op, answer_to&& done) {
    board_.add(std::move(op), std::move(done), worker_.node->wall_us());
  }
  /// Implements `keyspace_host::charge_request`. An unknown keyspace fails
  /// later.
  std::optional<core::reply> charge_request(uint32_t keyspace,
                                            rate_pause* pause);
  void check_password(const authenticator_actor& authenticator, login_attempt x,
                      port_host::login_handler done);
  /// Deletes all keys through an epoch. `done` gets `errc::none` on success,
  /// and `maybe_written` if there was no response.
  void empty_keyspace(const std::string& name, std::chrono::seconds timeout,
                      std::function<void(request_failure)> done);
  const core::client_memory& memory() const {
    return memory_;
  }
  /// All work for clients runs through it.
  core::time_slicer& slicer() {
    return slicer_;
  }
  /// Whether shared messages can be written to more clients in this slice.
  bool has_fan_out_time() const {
    return fan_out_.has_time();
  }

private:
  uint64_t now_ms() const {
    return worker_.node->wall_us() / 1000;
  }
  template <class Atom>
  core::time_slicer make_slicer();
  network::middleman_config connection_settings();
  void welcome(accepted_client accepted);
  /// Logs only the first refusal after a minute without any.
  void report_full_port();
  void receive(const caf::io::new_data_msg& x);
  /// The wait for a time slice after `arrived_us` makes no response late.
  void take_answers(std::vector<client_answer> answers, size_t first,
                    uint64_t arrived_us);
  void send_requests();
  void check_drained();
  /// Replaces this broker's part of the statistic `clients.buffer_bytes`.
  void report_buffers(uint64_t bytes);

  caf::io::broker& self_;
  event_loop& loop_;
  const port_config& config_;
  port_worker worker_;
  port_protocol& protocol_;
  keyspace_host& host_;
  std::optional<network::connection_factory> factory_;
  core::client_memory memory_;
  core::time_slicer slicer_;
  core::time_slicer fan_out_;
  port_connections connections_;
  request_board board_;
  quota_gate quotas_{worker_.node};
  /// By the time of their end. At most one for each connection.
  std::multimap<uint64_t, std::function<void()>> pauses_us_;
  uint64_t next_sweep_ms_ = 0;
  uint64_t reported_bytes_ = 0;
  /// Not 0: the node has been stopping since then.
  uint64_t draining_since_ms_ = 0;
  caf::response_promise drained_;
  bool refuses_clients_ = false;
  bool is_flush_scheduled_ = false;
  bool is_retry_scheduled_ = false;
};

} // namespace covey::runtime
