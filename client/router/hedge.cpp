#include "covey/client/router/hedge.hpp"

namespace covey::client {

namespace {

const call& original_of(const call& c) {
  return c.hedged ? *c.hedged->original : c;
}

/// Returns a copy for `other` of the get `c`, which is in flight at `first`.
call hedge_copy(call& c, const node_session& first, const node_session& other) {
  if (!c.hedged) {
    auto shared = std::make_shared<hedged_get>();
    shared->copies = 1;
    call placeholder;
    placeholder.request = wire::GetRequest{};
    placeholder.deadline = c.deadline;
    placeholder.submitted = c.submitted;
    placeholder.sent = c.sent;
    placeholder.hedged = shared;
    shared->original = std::exchange(c, std::move(placeholder));
    shared->original->tried.push_back(first.id);
  }
  auto& get = *c.hedged->original;
  ++get.attempts;
  ++c.hedged->copies;
  get.tried.push_back(other.id);
  call copy;
  copy.request = get.request;
  copy.deadline = get.deadline;
  copy.submitted = get.submitted;
  copy.bytes = get.bytes;
  copy.tried = get.tried;
  copy.hedged = c.hedged;
  return copy;
}

} // namespace

bool hedger::may_hedge(const call& c) const {
  if (cx_.config.hedge_after.count() == 0
      || !std::holds_alternative<wire::GetRequest>(c.request)
      || (c.hedged && (!c.hedged->original || c.hedged->copies > 1)))
    return false;
  return original_of(c).attempts < original_of(c).retries;
}

void hedger::on_sent(const call& c) {
  if (!may_hedge(c))
    return;
  auto delay
    = hedge_delay({}, cx_.config.hedge_after, c.deadline - c.submitted);
  next_due_ = std::min(next_due_, c.sent + delay);
}

void hedger::hedge_due(
  const std::function<void(node_session&, call&&)>& enqueue) {
  auto t = cx_.now();
  if (t < next_due_)
    return;
  next_due_ = router_time::max();
  for (const auto& s : pool_.all()) {
    if (s->in_flight.empty())
      continue;
    auto usual = s->usual_get.p99_us();
    for (auto& [id, c] : s->in_flight) {
      if (!may_hedge(c))
        continue;
      auto due = c.sent
                 + hedge_delay(usual, cx_.config.hedge_after,
                               c.deadline - c.submitted);
      auto* other = due > t || cx_.retry_budget.empty()
                      ? nullptr
                      : selector_.second_home(original_of(c), *s);
      if (other != nullptr && cx_.retry_budget.take())
        enqueue(*other, hedge_copy(c, *s, *other));
      else
        next_due_ = std::min(next_due_, due > t ? due : t + cx_.config.tick);
    }
  }
}

bool hedger::decides(call& c, errc code, const node_session* by) {
  if (!c.hedged)
    return true;
  auto shared = std::exchange(c.hedged, nullptr);
  --shared->copies;
  if (!shared->original)
    return false;
  if (code != errc::none && shared->copies > 0) {
    // The remaining copy may be hedged again.
    next_due_ = cx_.now();
    return false;
  }
  c = std::move(*shared->original);
  shared->original.reset();
  if (code != errc::none || by == nullptr)
    return true;
  // Avoid the nodes that got the get earlier, and have served nothing since.
  for (size_t i = 0; i < c.tried.size() && c.tried[i] != by->id; ++i)
    if (auto* s = pool_.find(c.tried[i]);
        s != nullptr && s->last_success <= c.sent)
      s->avoid_until = cx_.now() + cx_.config.avoidance;
  return true;
}

} // namespace covey::client
