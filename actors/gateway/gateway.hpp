// The gateway: the actor that clients talk to. It passes admitted requests to
// a coordinator or the partition host, and administration to the admin actor.

#pragma once

#include "covey/actors/gateway/client_sessions.hpp"
#include "covey/actors/gateway/native_accounts.hpp"
#include "covey/actors/gateway/request_decoder.hpp"
#include "covey/actors/gateway/request_dispatcher.hpp"
#include "covey/actors/node/grouped.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/loop_actor.hpp"
#include "covey/messages/request_table.hpp"

#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace covey {

class gateway_state {
public:
  explicit gateway_state(local_gateway_actor::pointer self) : self_(self) {}

  local_gateway_actor::behavior_type
  start(const gateway_config& config, const node_context_ptr& node,
        const std::vector<coordinator_actor>& coordinators,
        const admin_actor& admin);

  static inline constexpr const char* name = "gateway";

private:
  using put_promise = caf::typed_response_promise<wire::PutReply>;
  using get_promise = caf::typed_response_promise<wire::GetReply>;
  using scan_promise = caf::typed_response_promise<wire::ScanReply>;

  struct in_flight {
    /// The ID that the client gave the request.
    uint64_t client_id = 0;
    /// The session that receives the response; if 0, `recipient` does.
    uint64_t session = 0;
    std::variant<std::monostate, put_promise, get_promise, scan_promise,
                 client_asker_actor>
      recipient;
    request_reservation reservation;
    /// Null for a front end, which counts its commands itself.
    keyspace_latencies* latencies = nullptr;
    native_request accounted;
  };

  local_gateway_actor::behavior_type handlers(const admin_actor& admin);
  /// The session of the current message's sender, or null.
  client_session* sender_session();
  request_decoder decoder(const client_session* sender) const;

  void on_hello(const wire::ClientHello& hello);
  template <class Reply, class Request>
  caf::typed_response_promise<Reply> on_request(Request& in);
  void on_batch(const std::string& bytes);
  /// Handles requests from actors of this node that run on any thread.
  void on_local_requests(client_ops& batch);
  void on_responses(client_answers& batch);

  /// Queues `op` for its executor, or responds with an error.
  void submit(client_op&& op, const std::string& keyspace, in_flight&& request,
              client_session* session);
  void respond(in_flight& request, client_answer& response,
               client_session* session);
  void send_output(client_session& session);
  void evict_sessions();
  void schedule_flush();
  void flush();

  local_gateway_actor::pointer self_;
  gateway_config config_;
  node_context_ptr node_;
  // Constructed by `start`.
  std::shared_ptr<request_dispatcher> dispatcher_;
  std::optional<client_sessions> sessions_;
  std::optional<executor_queues> executors_;
  std::optional<native_accounts> accounts_;
  request_table<in_flight> requests_;
  grouped<client_asker_actor, client_answer> to_local_;
  bool flush_scheduled_ = false;
  caf::typed_response_promise<bool> drained_;
  // Reused to avoid allocations.
  wire::PutRequest put_;
  wire::GetRequest get_;
  wire::ScanRequest scan_;
};

/// Spawn with `sys.spawn(gateway, config, node, coordinators, admin)`.
local_gateway_actor::behavior_type
gateway(loop_pointer<local_gateway_actor, gateway_state> self,
        const gateway_config& config, const node_context_ptr& node,
        const std::vector<coordinator_actor>& coordinators,
        const admin_actor& admin);

} // namespace covey
