// Queues the calls that are not in flight, and retries or ends calls.

#pragma once

#include "covey/client/router/hedge.hpp"

namespace covey::client {

/// Calls enter and leave the queues of sessions only through this class, which
/// limits their total number and size.
class call_scheduler {
public:
  call_scheduler(router_context& cx, session_pool& pool,
                 node_selector& selector)
    : cx_(cx), pool_(pool), selector_(selector), hedges_(cx, pool, selector) {}

  /// Returns false, and ends `c`, if it is late or exceeds a limit.
  bool admit(call& c);
  /// Queues `c` at a session, or until there is one.
  void route(call&& c);
  /// Routes the queue of `s` again.
  void reroute(node_session& s) {
    route_all(std::exchange(s.queue, {}));
  }
  void route_waiting() {
    route_all(std::exchange(waiting_, {}));
  }
  /// Ends the calls that wait for a session.
  void fail_waiting(errc code, const std::string& text);
  /// Passes queued calls to `send` while `s` has capacity, and ends those that
  /// are late or shed.
  template <class Send>
  void release(node_session& s, Send send) {
    auto t = cx_.now();
    while (!s.queue.empty() && s.outstanding() < s.capacity()) {
      auto c = std::move(s.queue.front());
      s.queue.pop_front();
      on_dequeued(c);
      if (c.deadline <= t)
        expire(std::move(c), &s);
      else if (s.sheds(cx_, c, t))
        refuse(std::move(c), s);
      else
        send(std::move(c));
    }
  }
  void on_sent(const call& c) {
    hedges_.on_sent(c);
  }
  /// Retries or ends `c`, whose attempt at `by` had the outcome `o`.
  void settle(call&& c, outcome&& o, const node_session& by);
  /// Routes the calls whose backoff has ended.
  void retry_due();
  /// Ends the calls whose deadline has passed, and hedges the slow gets.
  void expire_and_hedge();
  router_time next_due() const;
  /// Ends every call with `shutting_down`.
  void close();

private:
  void enqueue(std::deque<call>& queue, call&& c);
  void on_dequeued(const call& c) {
    --queued_calls_;
    queued_bytes_ -= c.bytes;
  }
  void route_all(std::deque<call>&& calls);
  /// Returns true, and takes `c`, if it is retried.
  bool retry(call& c, const outcome& o, const node_session& by);
  /// A callback that throws would lose all other calls.
  void finish(call&& c, outcome&& o) noexcept;
  /// Reports a missing quorum instead of `o`, if that has delayed `c`.
  void finish_unsent(call&& c, outcome&& o, const node_session* at);
  void refuse(call&& c, const node_session& at);
  void expire(call&& c, const node_session* at);
  /// Whether `deadline` has passed at `t`. If not, lowers `next_deadline_`.
  bool has_passed(router_time deadline, router_time t);
  void expire_due(router_time t);

  router_context& cx_;
  session_pool& pool_;
  node_selector& selector_;
  hedger hedges_;
  /// Calls without a session.
  std::deque<call> waiting_;
  /// Of `waiting_` and the queues of all sessions.
  size_t queued_calls_ = 0;
  size_t queued_bytes_ = 0;
  std::vector<call> in_backoff_;
  /// No deadline is earlier.
  router_time next_deadline_ = router_time::max();
};

} // namespace covey::client
