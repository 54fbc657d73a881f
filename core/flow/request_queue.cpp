#include "covey/core/flow/request_queue.hpp"

#include "covey/core/flow/backoff.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// When the window is full, all keyspaces together may exceed it by this
/// fraction, and a single keyspace may use half of that.
constexpr size_t reserve_divisor = 8;

} // namespace

void request_queue::usage::add(const request& x) {
  ++requests;
  reads += x.bytes ? 0 : 1;
  bytes += x.bytes.value_or(0);
}

void request_queue::usage::remove(const request& x) {
  --requests;
  reads -= x.bytes ? 0 : 1;
  bytes -= x.bytes.value_or(0);
}

request_queue::keyspace_state& request_queue::state_of(uint32_t keyspace) {
  for (auto& x : keyspaces_)
    if (x.id == keyspace)
      return x;
  keyspaces_.remove_if([](const keyspace_state& x) {
    return x.requests == 0;
  });
  return keyspaces_.emplace_back(keyspace_state{keyspace});
}

void request_queue::add(request& x, uint32_t keyspace, uint64_t lane,
                        std::optional<uint64_t> bytes) {
  auto& state = state_of(keyspace);
  x = {nullptr, lane, bytes, &state};
  ++state.requests;
  auto known = lanes_.empty() ? lanes_.end() : lanes_.find(lane);
  // A place that another lane has left in the bucket must not let a request
  // overtake those that wait.
  auto must_wait = known != lanes_.end() && !known->second.waiting.empty();
  if (auto& count = bucket_of(x); count < max_per_bucket && !must_wait) {
    ++count;
    return state.ready.push_back(x);
  }
  auto& own = lanes_[lane];
  if (own.active == max_per_lane - max_per_bucket)
    return own.waiting.push_back(x);
  ++own.active;
  x.is_in_lane = true;
  state.ready.push_back(x);
}

bool request_queue::is_within(const usage& x, const window& room) const {
  return x.requests == 0
         || (x.requests < room.requests
             && x.bytes + x.reads * average_.bytes() < room.bytes);
}

bool request_queue::may_use_reserve(const keyspace_state& x,
                                    const window& room) const {
  const window reserve{room.requests / reserve_divisor,
                       room.bytes / reserve_divisor};
  return x.in_flight.requests == 0
         || (is_within(x.in_flight, {reserve.requests / 2, reserve.bytes / 2})
             && is_within(in_flight_, {room.requests + reserve.requests,
                                       room.bytes + reserve.bytes}));
}

request_queue::request* request_queue::next(const window& room,
                                            uint64_t now_ms) {
  auto has_room = is_within(in_flight_, room);
  request* x = nullptr;
  if (has_retries()) {
    if (has_room && retries_.begin()->first <= now_ms)
      x = retries_.extract(retries_.begin()).mapped();
    // Refused requests keep their place, or the whole queue would be refused.
    else if (!has_room
             || in_flight_.requests + retries_.size() >= room.requests)
      return nullptr;
  }
  for (auto i = keyspaces_.begin(); x == nullptr; ++i) {
    if (i == keyspaces_.end())
      return nullptr;
    if (i->ready.empty() || !(has_room || may_use_reserve(*i, room)))
      continue;
    x = &i->ready.pop_front();
    if (&*i != &keyspaces_.back())
      keyspaces_.splice(keyspaces_.end(), keyspaces_, i);
  }
  in_flight_.add(*x);
  x->keyspace->in_flight.add(*x);
  return x;
}

void request_queue::leave_window(const request& x) {
  in_flight_.remove(x);
  x.keyspace->in_flight.remove(x);
}

bool request_queue::retry(request& x, uint64_t seed, uint64_t now_ms,
                          uint64_t deadline_ms) {
  constexpr uint64_t min_backoff_ms = 4;
  constexpr uint64_t max_backoff_ms = 200;
  auto due_ms
    = now_ms + backoff_ms(x.refusals, min_backoff_ms, max_backoff_ms, seed);
  if (due_ms > deadline_ms)
    return false;
  ++x.refusals;
  leave_window(x);
  retries_.emplace(due_ms, &x);
  return true;
}

void request_queue::remove(request& x) {
  leave_window(x);
  --x.keyspace->requests;
  auto own = lanes_.empty() ? lanes_.end() : lanes_.find(x.lane);
  if (own != lanes_.end() && !own->second.waiting.empty()) {
    auto& successor = own->second.waiting.pop_front();
    successor.is_in_lane = x.is_in_lane;
    successor.keyspace->ready.push_back(successor);
  } else if (!x.is_in_lane) {
    --bucket_of(x);
  } else if (--own->second.active == 0) {
    lanes_.erase(own);
  }
}

} // namespace covey::core
