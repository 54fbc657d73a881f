// The router's sessions, and when to dial which node.

#pragma once

#include "covey/client/router/node_session.hpp"
#include "covey/core/cluster/ring/epoch.hpp"

#include <utility>

namespace covey::client {

/// Only decides to dial: the router must connect to the nodes of `take_dials`.
class session_pool {
public:
  explicit session_pool(router_context& cx) : cx_(cx) {}

  /// The configured nodes come first, and are never removed.
  const std::vector<std::unique_ptr<node_session>>& all() const {
    return sessions_;
  }
  node_session& add(const node_address& where);
  node_session* find(uint32_t id) const;
  /// Returns a session for each member, and drains or removes the others.
  std::vector<node_session*> set_members(const core::epoch& epoch);
  /// False for other data centres under `failover_policy::never`.
  bool may_use(const node_session& s) const {
    return cx_.config.failover != failover_policy::never
           || !s.is_outside(cx_.config.data_centre);
  }

  void dial(node_session& s);
  /// Dials `s` now or after its backoff, and again whenever it is down.
  void want(node_session& s);
  /// Dials the next node in turn if no session is usable or connecting.
  void dial_if_isolated();
  /// Dials the next node in turn if `s` has no alternative.
  void dial_alternative_to(const node_session& s);
  std::vector<node_session*> take_dials() {
    return std::exchange(dials_, {});
  }
  /// Ends the connection or the attempt, and starts the backoff.
  void on_failure(node_session& s, const std::string& reason);
  void on_served(node_session& s) {
    s.failures = failed_turns_ = 0;
  }
  /// When the next handshake times out, or the next backoff ends.
  router_time next_due() const;
  /// Says for each node why the router has no connection.
  std::string failure_text() const;

private:
  bool is_isolated() const;
  node_session* session_of(const core::member& m);
  /// Dials the next node that `may_dial` at `t`. False if there is none.
  bool dial_next(router_time t);

  router_context& cx_;
  std::vector<std::unique_ptr<node_session>> sessions_;
  std::vector<node_session*> dials_;
  uint32_t last_id_ = 0;
  size_t turn_ = 0;
  /// Failures while isolated. Each full round delays the next one further.
  uint32_t failed_turns_ = 0;
  router_time next_round_;
};

} // namespace covey::client
