// The router's connection to one node, and the calls that are assigned to it.

#pragma once

#include "covey/client/router/call.hpp"
#include "covey/client/router/router_context.hpp"
#include "covey/client/router/send_window.hpp"
#include "covey/client/router/throttle.hpp"
#include "covey/core/flow/usual_latency.hpp"
#include "covey/messages/handles.hpp"

#include <deque>
#include <optional>
#include <unordered_map>

namespace covey::client {

enum class session_phase : uint8_t { down, dialing, handshaking, up };

struct node_session {
  bool connecting() const {
    return phase == session_phase::dialing
           || phase == session_phase::handshaking;
  }
  bool usable() const {
    return phase == session_phase::up && drain_reason.empty();
  }
  bool may_dial(router_time t) const {
    return phase == session_phase::down && t >= dial_after;
  }
  bool is_outside(const std::string& centre) const {
    return !centre.empty() && data_centre && *data_centre != centre;
  }
  /// The limit of `outstanding`.
  size_t capacity() const {
    return paced ? std::min(credit, window.size()) : credit;
  }
  /// The requests that the node or its sockets hold.
  size_t outstanding() const {
    return in_flight.size() - waits + (paced ? overdue.size() : 0);
  }
  bool has_room() const {
    return outstanding() + queue.size() < capacity();
  }
  bool is_avoided(router_time t) const {
    return avoid_until > t || (paced && overload.silent(t));
  }
  /// A call that joins the queue now would be answered too late.
  bool crowded() const {
    return paced && window.late() && queue.size() >= window.size();
  }
  /// Whether flow control refuses `c`, which is next in the queue at `t`.
  bool sheds(router_context& cx, const call& c, router_time t);
  /// Sets the request's ID, and its times by the node's clock.
  void prepare(const router_context& cx, call& c, uint64_t request_id) const;
  /// Learns from the end of `c`, which has left `in_flight`. `code` is nothing
  /// if the node did not answer.
  void record_end(router_context& cx, const call& c, std::optional<errc> code);

  uint32_t id = 0;
  node_address where;
  /// The node is a home of a requested key, so the router keeps dialling it.
  bool wanted = false;
  session_phase phase = session_phase::down;
  /// Results of earlier connection attempts are stale.
  uint64_t attempt = 0;
  /// Failed attempts since the node last served a request.
  uint32_t failures = 0;
  /// Why the last attempt failed.
  std::string reason;
  router_time dial_after;
  router_time hello_sent;
  uint64_t nonce = 0;
  /// The handshake is being repeated, for the node's clock or its epoch.
  bool renewing = false;
  supervisor_actor supervisor;
  gateway_actor gateway;
  /// The node's own name.
  std::string name;
  /// From the node's welcome or from the epoch.
  std::optional<std::string> data_centre;
  /// The node's clock showed `server_us` at most `round_trip` before ours
  /// showed `server_at`.
  uint64_t server_us = 0;
  router_time server_at;
  router_time::duration round_trip{};
  size_t credit = 0;
  /// Bytes of bursts received since the welcome, and reported to the node.
  uint64_t taken = 0;
  uint64_t reported = 0;
  /// Whether `overload` and `window` apply.
  bool paced = true;
  throttle overload;
  send_window window;
  /// The latency of successful gets.
  core::usual_latency usual_get;
  router_time last_success;
  /// After `unavailable` or a timeout, other nodes come first until then.
  router_time avoid_until;
  /// The error text, if its latest reply was `unavailable`: it is then slow
  /// because it waits for replicas, not because it is overloaded.
  std::optional<std::string> missing_replicas;
  /// Unless empty, nothing more is sent, and the last answer ends the session.
  std::string drain_reason;
  /// Calls to be sent here.
  std::deque<call> queue;
  std::unordered_map<uint64_t, call> in_flight;
  /// The calls among them that wait for a change feed.
  size_t waits = 0;
  /// Calls that timed out, and until when an answer is still expected.
  std::unordered_map<uint64_t, router_time> overdue;
};

} // namespace covey::client
