// Admits the requests of all clients of one worker.

#pragma once

#include "covey/actors/gateway/admission.hpp"
#include "covey/actors/gateway/executor_queues.hpp"

#include <functional>
#include <string>
#include <vector>

namespace covey {

/// The gateway creates it, and shares it with the worker's ports, so that the
/// same limits apply to the requests of all protocols together.
class request_dispatcher final : public request_gate {
public:
  /// Who has sent a request.
  struct origin {
    /// Null without a session.
    client_session* session = nullptr;
    /// Ports apply the rate quota themselves.
    bool is_port = false;
  };

  request_dispatcher(const gateway_config& config, const node_context_ptr& node,
                     const std::vector<coordinator_actor>& coordinators);

  errc submit(const client_op& op, request_reservation& held,
              std::string& text) override;
  /// A key that is too long to exist reads as absent.
  client_answer answer_refused(const client_op& op, errc code,
                               std::string text) const override;
  bool is_held(const client_op& op) const override;
  void send(const caf::actor& port) override;
  void finish(const request_reservation& held, client_answer& response,
              uint64_t now_us) override;

  /// The part of `submit` that native requests share. `ks` is of `view`.
  errc admit(client_op& op, const core::placed_keyspace& ks, origin from,
             request_reservation& held, std::string& text);
  /// The part of `finish` that native requests share.
  void release(const request_reservation& held, client_answer& response,
               client_session* session, uint64_t now_us);
  bool has_port_requests() const {
    return port_requests_ > 0;
  }

  view_ptr view;
  admission limits;
  /// Called whenever the ports' last request has ended. May be empty.
  std::function<void()> on_ports_idle;

private:
  node_context_ptr node_;
  executor_queues from_ports_;
  size_t port_requests_ = 0;
};

/// Sets `text` for a keyspace that does not exist. `name` is empty if the
/// request has only an ID.
errc unknown_keyspace_error(std::string_view name, std::string& text);

} // namespace covey
