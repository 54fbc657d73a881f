#include "covey/client/router/call_scheduler.hpp"

namespace covey::client {

namespace {

/// Removes and returns the calls that match. Both parts keep their order.
template <class Calls, class Predicate>
std::vector<call> extract_calls(Calls& calls, Predicate matches) {
  auto first
    = std::stable_partition(calls.begin(), calls.end(), std::not_fn(matches));
  std::vector<call> result{std::make_move_iterator(first),
                           std::make_move_iterator(calls.end())};
  calls.erase(first, calls.end());
  return result;
}

} // namespace

bool call_scheduler::admit(call& c) {
  const auto& config = cx_.config;
  c.bytes = size_of(c.request);
  if (c.deadline <= cx_.now()) {
    finish(std::move(c), {errc::deadline_expired,
                          "the deadline expired before the request was sent"});
  } else if (c.bytes > config.max_waiting_bytes) {
    auto text = "the request is " + std::to_string(c.bytes)
                + " bytes, which exceeds this client's limit of "
                + std::to_string(config.max_waiting_bytes);
    finish(std::move(c), {errc::value_too_large, std::move(text)});
  } else if (queued_calls_ >= config.max_waiting
             || queued_bytes_ + c.bytes > config.max_waiting_bytes) {
    finish(std::move(c),
           {errc::overloaded, "this client's request queue is full"});
  } else {
    cx_.retry_budget.ordinary();
    c.submitted = cx_.now();
    return true;
  }
  return false;
}

void call_scheduler::route(call&& c) {
  auto* s = selector_.choose(c);
  if (s == nullptr) {
    enqueue(waiting_, std::move(c));
    pool_.dial_if_isolated();
  } else if (s->crowded()) {
    refuse(std::move(c), *s);
  } else {
    enqueue(s->queue, std::move(c));
  }
}

void call_scheduler::enqueue(std::deque<call>& queue, call&& c) {
  next_deadline_ = std::min(next_deadline_, c.deadline);
  ++queued_calls_;
  queued_bytes_ += c.bytes;
  queue.push_back(std::move(c));
}

void call_scheduler::route_all(std::deque<call>&& calls) {
  for (auto& c : calls) {
    on_dequeued(c);
    route(std::move(c));
  }
}

void call_scheduler::fail_waiting(errc code, const std::string& text) {
  for (auto& c : std::exchange(waiting_, {})) {
    on_dequeued(c);
    finish(std::move(c), {code, text});
  }
}

void call_scheduler::settle(call&& c, outcome&& o, const node_session& by) {
  if (!hedges_.decides(c, o.code, &by))
    return;
  // A mergeable keyspace refuses such a retry with `timed_out`, which would
  // hide the cause.
  if (o.code == errc::timed_out && !c.uncertain_attempt.empty())
    o.text += " (the earlier attempt failed with " + c.uncertain_attempt + ")";
  else if (o.maybe_written && c.uncertain_attempt.empty())
    c.uncertain_attempt
      = to_string(o.code) + (o.text.empty() ? "" : ": " + o.text);
  c.maybe_written = c.maybe_written || o.maybe_written;
  for (auto& j : std::exchange(c.joined, {}))
    settle(std::move(j), outcome{o}, by);
  if (!retry(c, o, by))
    finish(std::move(c), std::move(o));
}

bool call_scheduler::retry(call& c, const outcome& o, const node_session& by) {
  auto has_alternative = pool_.all().size() > 1;
  // All replicas of a key may leave at once. Such a node has done no work, and
  // gets no more calls, so trying the next one does not count as a retry.
  if (o.code == errc::shutting_down && !c.was_tried(by.id) && has_alternative
      && c.retries > 0 && c.deadline > cx_.now()) {
    c.tried.push_back(by.id);
    route(std::move(c));
    return true;
  }
  auto no_quorum
    = o.code == errc::unavailable || o.code == errc::quorum_not_met;
  auto safe = no_quorum || o.code == errc::connection_lost
              || o.code == errc::shutting_down || o.code == errc::behind;
  if (!safe || c.attempts >= c.retries || c.deadline <= cx_.now())
    return false;
  auto free = c.attempts == 0 && o.code == errc::connection_lost;
  if (!free && !cx_.retry_budget.take())
    return false;
  c.tried.push_back(by.id);
  c.last_code = no_quorum ? o.code : errc::none;
  c.last_text = o.text;
  // The first retry needs no backoff, unless it must go to the same node.
  auto attempt = c.attempts++;
  if (attempt == 0 && has_alternative) {
    route(std::move(c));
    return true;
  }
  c.not_before = cx_.after_backoff(attempt);
  next_deadline_ = std::min(next_deadline_, c.deadline);
  in_backoff_.push_back(std::move(c));
  return true;
}

void call_scheduler::retry_due() {
  auto is_due = [t = cx_.now()](const call& c) {
    return c.not_before <= t;
  };
  for (auto& c : extract_calls(in_backoff_, is_due))
    route(std::move(c));
}

void call_scheduler::finish(call&& c, outcome&& o) noexcept {
  if (!hedges_.decides(c, o.code, nullptr))
    return;
  for (auto& j : std::exchange(c.joined, {}))
    finish(std::move(j), outcome{o});
  o.maybe_written = o.code != errc::none && c.maybe_written;
  c.done(o);
}

void call_scheduler::finish_unsent(call&& c, outcome&& o,
                                   const node_session* at) {
  if (c.last_code != errc::none)
    o = {c.last_code, c.last_text};
  else if (o.code == errc::overloaded && at != nullptr && at->missing_replicas)
    o = {errc::unavailable, "not sent; the previous request to "
                              + to_string(at->where)
                              + " failed: " + *at->missing_replicas};
  finish(std::move(c), std::move(o));
}

void call_scheduler::refuse(call&& c, const node_session& at) {
  auto text = to_string(at.where) + " is overloaded; not sent, try again later";
  finish_unsent(std::move(c), {errc::overloaded, std::move(text)}, &at);
}

void call_scheduler::expire(call&& c, const node_session* at) {
  outcome o;
  if (at != nullptr)
    o = {errc::overloaded, "the request was queued for " + to_string(at->where)
                             + " until its deadline expired"};
  else if (c.maybe_written)
    o.text = "the request was sent, but the connection was lost before the "
             "response; then "
             + pool_.failure_text();
  else
    o = {errc::unavailable, pool_.failure_text()};
  // The attempt before this retry may have been applied.
  if (c.maybe_written)
    o.code = errc::connection_lost;
  finish_unsent(std::move(c), std::move(o), at);
}

bool call_scheduler::has_passed(router_time deadline, router_time t) {
  if (deadline > t)
    next_deadline_ = std::min(next_deadline_, deadline);
  return deadline <= t;
}

void call_scheduler::expire_due(router_time t) {
  next_deadline_ = router_time::max();
  auto is_late = [this, t](const call& c) {
    return has_passed(c.deadline, t);
  };
  auto expire_queued = [&](std::deque<call>& queue, const node_session* at) {
    for (auto& c : extract_calls(queue, is_late)) {
      on_dequeued(c);
      expire(std::move(c), at);
    }
  };
  std::vector<std::pair<node_session*, call>> unanswered;
  for (const auto& s : pool_.all()) {
    expire_queued(s->queue, s.get());
    for (auto i = s->in_flight.begin(); i != s->in_flight.end();) {
      auto& [id, c] = *i;
      if (!is_late(c)) {
        ++i;
        continue;
      }
      // CAF drops the late answer to a request about the node.
      if (c.is_wait())
        --s->waits;
      else if (!is_about_node(c.request))
        s->overdue.emplace(id, t + cx_.config.overdue_patience);
      unanswered.emplace_back(s.get(), std::move(c));
      i = s->in_flight.erase(i);
    }
    for (auto i = s->overdue.begin(); i != s->overdue.end();)
      i = has_passed(i->second, t) ? s->overdue.erase(i) : std::next(i);
  }
  expire_queued(waiting_, nullptr);
  for (auto& c : extract_calls(in_backoff_, is_late))
    expire(std::move(c), nullptr);
  for (auto& [s, c] : unanswered) {
    s->record_end(cx_, c, std::nullopt);
    outcome o{errc::timed_out,
              to_string(s->where) + " did not respond before the deadline",
              c.is_write()};
    settle(std::move(c), std::move(o), *s);
  }
}

void call_scheduler::expire_and_hedge() {
  if (auto t = cx_.now(); t >= next_deadline_)
    expire_due(t);
  hedges_.hedge_due([this](node_session& s, call&& copy) {
    enqueue(s.queue, std::move(copy));
  });
}

router_time call_scheduler::next_due() const {
  auto busy = queued_calls_ > 0 || !in_backoff_.empty();
  for (const auto& s : pool_.all())
    busy = busy || !s->in_flight.empty();
  auto due
    = busy ? std::min(next_deadline_, hedges_.next_due()) : router_time::max();
  for (const auto& c : in_backoff_)
    due = std::min(due, c.not_before);
  return due;
}

void call_scheduler::close() {
  auto end_all = [this](auto& calls) {
    for (auto& c : std::exchange(calls, {}))
      finish(std::move(c), {errc::shutting_down, "the client was closed"});
  };
  end_all(waiting_);
  end_all(in_backoff_);
  for (const auto& s : pool_.all()) {
    for (auto& [id, c] : std::exchange(s->in_flight, {})) {
      c.maybe_written = c.maybe_written || c.is_write();
      s->queue.push_back(std::move(c));
    }
    end_all(s->queue);
  }
}

} // namespace covey::client
