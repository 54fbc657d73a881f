#include "covey/core/dynamodb/trigger/shard_delivery.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

namespace {

/// Lambda's limit is 6 MB.
constexpr size_t max_event_bytes = 6'000'000;
constexpr uint64_t first_delivery_pause_ms = 100;
constexpr uint64_t max_delivery_pause_ms = 10'000;

/// Doubles with each failure after the first.
uint64_t delivery_pause_ms(uint32_t failures) {
  auto doublings = std::clamp(failures, 1U, 16U) - 1;
  return std::min(first_delivery_pause_ms << doublings, max_delivery_pause_ms);
}

} // namespace

event_batch shard_delivery::next_batch() const {
  auto limit = suspects_ != 0 ? (suspects_ + 1) / 2 : limits_.batch_records;
  event_batch result{R"({"Records":[)", {}};
  auto& numbers = result.sequence_numbers;
  for (const auto& x : pending_) {
    if (!numbers.empty()) {
      if (numbers.size() >= limit
          || result.json.size() + x.json.size() > max_event_bytes)
        break;
      result.json += ',';
    }
    result.json += x.json;
    numbers.push_back(x.sequence);
  }
  result.json += "]}";
  return result;
}

uint64_t shard_delivery::settle(size_t size, const batch_outcome& outcome) {
  using kind = batch_outcome::kind;
  if (outcome.what == kind::unavailable)
    return delivery_pause_ms(++outages_);
  outages_ = 0;
  if (outcome.delivered != 0)
    drop(outcome.delivered);
  if (outcome.what == kind::success)
    return 0;
  suspects_ = outcome.what == kind::partial ? 1 : size;
  attempts_ += size == 1 ? 1 : 0;
  return has_given_up() ? 0 : delivery_pause_ms(attempts_);
}

void shard_delivery::drop(size_t count) {
  handled_sequence_ = pending_.at(count - 1).sequence;
  pending_.erase(pending_.begin(),
                 pending_.begin() + static_cast<std::ptrdiff_t>(count));
  suspects_ -= std::min(suspects_, count);
  attempts_ = 0;
}

} // namespace covey::core::dynamodb
