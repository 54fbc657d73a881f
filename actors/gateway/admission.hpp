// Admission control: validates client requests and limits those in flight.

#pragma once

#include "covey/actors/gateway/client_sessions.hpp"
#include "covey/actors/gateway/gateway_config.hpp"
#include "covey/actors/node/quota_gate.hpp"
#include "covey/core/flow/answer_forecast.hpp"
#include "covey/core/flow/load_limit.hpp"
#include "covey/messages/request_gate.hpp"

#include <random>
#include <string>

namespace covey {

/// Wherever a method takes a session, null means a request without one.
class admission {
public:
  admission(gateway_config config, node_context_ptr node);

  /// Checks the rights of a native client. The front ends of this node check
  /// those of their own clients.
  errc authorize(const client_op& op, const std::string& keyspace,
                 const caf::strong_actor_ptr& sender, std::string& text) const;
  /// Validates `op` and fills in its keyspace ID and its default deadline,
  /// expiry and request ID. On failure, `text` may receive details.
  errc validate(client_op& op, const core::placed_keyspace& ks, uint64_t now_us,
                std::string& text);
  /// Applies the keyspace's quotas to a valid request. The ports of this node
  /// apply the rate quota themselves, to each command.
  errc apply_quotas(const client_op& op, const core::placed_keyspace& ks,
                    bool is_from_port, std::string& text);
  /// `overloaded` if `op` would exceed a limit on the requests in flight.
  errc check_limits(const client_op& op, const client_session* session,
                    std::string& text) const;
  /// Counts `op` as in flight until the reservation is released.
  request_reservation reserve(const client_op& op, client_session* session,
                              uint64_t now_us);
  /// Also feeds the response's latency and size into the adaptive limits.
  void release(const request_reservation& held, const client_answer& response,
               client_session* session, uint64_t now_us);
  /// The conditions for a cluster change. A deadline of 0 means the default.
  change_terms terms_for_change(uint64_t deadline_us) const;

  /// Publishes the number and size of the requests in flight, and reads the
  /// size of those of the other workers. Call it once per batch.
  void share_load();
  /// Adapts the request limit to recent latency, and publishes the p99.
  void tick();
  /// From now on, valid requests fail with `shutting_down`.
  void close() {
    closed_ = true;
  }

private:
  errc check_sizes(const client_op& op, const core::keyspace& ks,
                   std::string& text) const;
  uint64_t effective_deadline(uint64_t deadline_us, uint64_t now_us) const;
  /// The error text for the limit that `op` would exceed; null if it fits.
  const char* exceeded_limit(const client_op& op,
                             const client_session* session) const;
  const char* exceeded_read_limit(uint64_t page_bytes,
                                  const client_session* session) const;

  gateway_config config_;
  node_context_ptr node_;
  quota_gate quotas_;
  uint64_t requests_ = 0;
  uint64_t waits_ = 0;
  uint64_t bytes_ = 0;
  uint64_t bytes_elsewhere_ = 0;
  core::load_limit load_;
  core::reads_under_way reads_;
  core::answer_average average_response_;
  std::mt19937_64 random_;
  bool closed_ = false;
};

} // namespace covey
