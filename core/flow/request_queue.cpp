#include "covey/core/flow/request_queue.hpp"

#include "covey/core/flow/backoff.hpp"

namespace covey::core {

void request_queue::add(uint64_t id, uint64_t lane,
                        std::optional<uint64_t> bytes) {
  requests_[id] = {lane, bytes, 0};
  auto& x = lanes_[lane];
  if (x.active == max_per_lane) {
    x.waiting.push_back(id);
    return;
  }
  ++x.active;
  ready_.push_back(id);
}

std::optional<uint64_t> request_queue::next(const window& room,
                                            uint64_t now_ms) {
  auto bytes = bytes_in_flight_ + reads_in_flight_ * average_.bytes();
  if (in_flight_ > 0 && (in_flight_ >= room.requests || bytes >= room.bytes))
    return std::nullopt;
  uint64_t id = 0;
  if (has_retries() && retries_.begin()->first <= now_ms) {
    id = retries_.begin()->second;
    retries_.erase(retries_.begin());
  } else if (!ready_.empty()
             && in_flight_ + retries_.size()
                  < std::max<size_t>(room.requests, 1)) {
    // Refused requests keep their place, or the whole queue would be refused.
    id = ready_.pop_front();
  } else {
    return std::nullopt;
  }
  const auto& x = requests_.at(id);
  ++in_flight_;
  reads_in_flight_ += x.bytes ? 0 : 1;
  bytes_in_flight_ += x.bytes.value_or(0);
  return id;
}

void request_queue::leave_window(const request& x) {
  --in_flight_;
  reads_in_flight_ -= x.bytes ? 0 : 1;
  bytes_in_flight_ -= x.bytes.value_or(0);
}

bool request_queue::retry(uint64_t id, uint64_t now_ms, uint64_t deadline_ms) {
  constexpr uint64_t min_backoff_ms = 4;
  constexpr uint64_t max_backoff_ms = 200;
  auto& x = requests_.at(id);
  auto due_ms
    = now_ms + backoff_ms(x.refusals, min_backoff_ms, max_backoff_ms, id);
  if (due_ms > deadline_ms)
    return false;
  ++x.refusals;
  leave_window(x);
  retries_.emplace(due_ms, id);
  return true;
}

void request_queue::remove(uint64_t id) {
  auto x = requests_.at(id);
  requests_.erase(id);
  leave_window(x);
  auto& lane = lanes_.at(x.lane);
  if (!lane.waiting.empty()) {
    ready_.push_back(lane.waiting.front());
    lane.waiting.pop_front();
  } else if (--lane.active == 0) {
    lanes_.erase(x.lane);
  }
}

} // namespace covey::core
