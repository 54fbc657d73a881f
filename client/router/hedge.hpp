// Sends a get to a second home when the first one is slow to answer.

#pragma once

#include "covey/client/router/node_selector.hpp"

namespace covey::client {

/// A get with copies at several homes. The first successful answer wins.
/// Source: hedged requests in J. Dean and L. Barroso, "The Tail at Scale"
/// (CACM 56, 2013).
struct hedged_get {
  /// Nothing once it is answered.
  std::optional<call> original;
  /// The copies that are in flight or in a queue.
  uint32_t copies = 0;
};

/// The node's p99 latency `usual_us`, if known. At least `least`, so that
/// jitter causes no hedges, and at most a quarter of the get's timeout `given`.
inline router_time::duration hedge_delay(std::optional<uint64_t> usual_us,
                                         router_time::duration least,
                                         router_time::duration given) {
  router_time::duration usual = std::chrono::microseconds{usual_us.value_or(0)};
  return std::min(std::max(least, usual), given / 4);
}

class hedger {
public:
  hedger(router_context& cx, session_pool& pool, node_selector& selector)
    : cx_(cx), pool_(pool), selector_(selector) {}

  void on_sent(const call& c);
  /// No get needs a hedge earlier.
  router_time next_due() const {
    return next_due_;
  }
  /// Passes a copy of each slow get to `enqueue`, as far as the budget allows.
  void hedge_due(const std::function<void(node_session&, call&&)>& enqueue);
  /// Whether `code`, from `by` if not null, ends the attempt of `c`. If so, a
  /// copy becomes the original get. Otherwise another copy provides the answer.
  bool decides(call& c, errc code, const node_session* by);

private:
  bool may_hedge(const call& c) const;

  router_context& cx_;
  session_pool& pool_;
  node_selector& selector_;
  router_time next_due_ = router_time::max();
};

} // namespace covey::client
