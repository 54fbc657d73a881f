#include "covey/client/router/node_session.hpp"

namespace covey::client {

bool node_session::sheds(router_context& cx, const call& c, router_time t) {
  if (paced && window.hopeless(t, c.deadline - t))
    return true;
  // An operator must be able to inspect an overloaded node.
  return paced && !is_about_node(c.request) && !c.is_wait()
         && !overload.admits(cx.now(), cx.draw());
}

void node_session::prepare(const router_context& cx, call& c,
                           uint64_t request_id) const {
  using std::chrono::duration_cast;
  using std::chrono::microseconds;
  auto at_node = [this](router_time t) {
    auto since = duration_cast<microseconds>(t - server_at);
    return server_us + static_cast<uint64_t>(since.count());
  };
  // The node's own timeout error is more informative, so let it arrive first.
  auto left = duration_cast<microseconds>(c.deadline - c.sent);
  auto margin = std::min(left / 10, microseconds{50'000});
  std::visit(
    [&](auto& x) {
      using request = std::decay_t<decltype(x)>;
      x.set_id(request_id);
      if constexpr (!is_any_of<request, wire::StatusRequest, wire::RingRequest,
                               wire::RepairRequest, wire::MoveRateRequest>)
        x.set_deadline_us(at_node(c.deadline - margin));
      if constexpr (is_data_request<request>)
        x.set_local(cx.local_data_centre);
      if constexpr (std::is_same_v<request, wire::PutRequest>) {
        // The node's clock may lead by the handshake's duration, and by drift.
        auto max_lead = round_trip + (c.sent - server_at) / 10'000;
        x.set_asked_us(at_node(c.submitted));
        x.set_asked_by_us(at_node(c.submitted + max_lead));
        x.set_begin_by_us(at_node(c.sent + cx.config.begins_within));
        x.set_repeated(c.maybe_written);
      }
    },
    c.request);
}

void node_session::record_end(router_context& cx, const call& c,
                              std::optional<errc> code) {
  using std::chrono::microseconds;
  auto t = cx.now();
  if (code == errc::none) {
    last_success = t;
    if (std::holds_alternative<wire::GetRequest>(c.request))
      usual_get.add(static_cast<uint64_t>((t - c.sent) / microseconds{1}));
  }
  if (!code || code == errc::unavailable)
    avoid_until = t + cx.config.avoidance;
  missing_replicas.reset();
  if (c.is_wait())
    return;
  auto served = code && code != errc::overloaded;
  overload.on_answer(t, served, cx.draw());
  auto was_full = outstanding() + 1 >= window.size();
  window.on_answer(t, t - c.sent, c.deadline - c.submitted, served, was_full);
}

} // namespace covey::client
