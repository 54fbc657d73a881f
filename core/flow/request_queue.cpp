#include "covey/core/flow/request_queue.hpp"

#include "covey/core/flow/backoff.hpp"

#include <algorithm>

namespace covey::core {

void request_queue::add(request& x, uint64_t lane,
                        std::optional<uint64_t> bytes) {
  x = {nullptr, lane, bytes};
  auto known = lanes_.empty() ? lanes_.end() : lanes_.find(lane);
  // A place that another lane has left in the bucket must not let a request
  // overtake those that wait.
  auto must_wait = known != lanes_.end() && !known->second.waiting.empty();
  if (auto& count = bucket_of(x); count < max_per_bucket && !must_wait) {
    ++count;
    return ready_.push_back(x);
  }
  auto& own = lanes_[lane];
  if (own.active == max_per_lane - max_per_bucket)
    return own.waiting.push_back(x);
  ++own.active;
  x.is_in_lane = true;
  ready_.push_back(x);
}

request_queue::request* request_queue::next(const window& room,
                                            uint64_t now_ms) {
  auto bytes = bytes_in_flight_ + reads_in_flight_ * average_.bytes();
  if (in_flight_ > 0 && (in_flight_ >= room.requests || bytes >= room.bytes))
    return nullptr;
  request* x = nullptr;
  if (has_retries() && retries_.begin()->first <= now_ms) {
    x = retries_.begin()->second;
    retries_.erase(retries_.begin());
  } else if (!ready_.empty()
             && in_flight_ + retries_.size()
                  < std::max<size_t>(room.requests, 1)) {
    // Refused requests keep their place, or the whole queue would be refused.
    x = &ready_.pop_front();
  } else {
    return nullptr;
  }
  ++in_flight_;
  reads_in_flight_ += x->bytes ? 0 : 1;
  bytes_in_flight_ += x->bytes.value_or(0);
  return x;
}

void request_queue::leave_window(const request& x) {
  --in_flight_;
  reads_in_flight_ -= x.bytes ? 0 : 1;
  bytes_in_flight_ -= x.bytes.value_or(0);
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
  auto own = lanes_.empty() ? lanes_.end() : lanes_.find(x.lane);
  if (own != lanes_.end() && !own->second.waiting.empty()) {
    auto& successor = own->second.waiting.pop_front();
    successor.is_in_lane = x.is_in_lane;
    ready_.push_back(successor);
  } else if (!x.is_in_lane) {
    --bucket_of(x);
  } else if (--own->second.active == 0) {
    lanes_.erase(own);
  }
}

} // namespace covey::core
