// Chooses the node for each call, by the ring and the state of the sessions.

#pragma once

#include "covey/client/router/distances.hpp"
#include "covey/client/router/routing_table.hpp"
#include "covey/client/router/session_pool.hpp"

namespace covey::client {

/// A choice also makes the pool dial the better nodes that are down.
class node_selector {
public:
  node_selector(router_context& cx, session_pool& pool)
    : cx_(cx), pool_(pool) {}

  /// Zero until a welcome has brought a valid epoch.
  core::epoch_id epoch_id() const {
    return table_ ? table_->epoch().id : core::epoch_id{};
  }
  /// Adopts the epoch of `welcome` if it is newer, and the round trip of `s`.
  void learn(const node_session& s, const wire::ClientWelcome& welcome);
  /// Whether the epoch lists a member other than `name` at the address of `s`.
  bool expects_other_node(const node_session& s, const std::string& name) const;
  /// Null if `c` must wait for a connection.
  node_session* choose(const call& c);
  /// An untried home that can take a hedge of `c` at once, or null.
  node_session* second_home(const call& c, const node_session& first);

  /// For `failover_policy::nearest`: when a measurement is due, one session of
  /// each data centre, which the router must dial or send a new hello.
  std::vector<node_session*> due_probes();
  /// Chooses the nearest data centre again, among those with a usable session.
  void choose_nearest();

private:
  /// Whether the request's level counts the homes of one data centre.
  bool is_local(const request_body& request) const;
  /// Empty if `c` has no preference.
  const std::string& preferred_data_centre(const call& c) const;
  std::vector<node_session*> homes_of(const call& c) const;
  const core::member* member_of(const node_session& s) const;

  router_context& cx_;
  session_pool& pool_;
  std::unique_ptr<routing_table> table_;
  /// By the member's index in `table_`.
  std::vector<node_session*> members_;
  distances distances_;
  router_time next_probe_;
};

} // namespace covey::client
