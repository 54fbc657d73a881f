#include "covey/core/dynamodb/trigger/delivery_queue.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

namespace {

constexpr uint64_t set_aside_retry_ms = 5000;

} // namespace

void delivery_queue::add(record_page x, uint64_t now_ms) {
  auto shard = x.advance.shard;
  COVEY_CHECK(!x.records.empty() && pages_.count(shard) == 0);
  pages_.emplace(
    std::move(shard),
    held_page{{std::move(x.records), limits_}, std::move(x.advance), now_ms});
}

std::optional<delivery_job> delivery_queue::begin_job(uint64_t now_ms) {
  held_page* next = nullptr;
  for (auto& [shard, x] : pages_)
    if (!x.is_busy && x.due_ms <= now_ms
        && (next == nullptr || x.due_ms < next->due_ms))
      next = &x;
  if (next == nullptr)
    return std::nullopt;
  next->is_busy = true;
  const auto& records = next->records;
  return delivery_job{next->advance.shard, records.next_batch(),
                      records.has_given_up() ? records.attempts() : 0,
                      next->cause};
}

std::optional<shard_advance>
delivery_queue::end_job(const delivery_job& job, const batch_outcome& outcome,
                        uint64_t now_ms) {
  auto& page = pages_.at(job.shard);
  page.is_busy = false;
  page.problem = outcome.cause;
  page.due_ms = now_ms;
  if (job.failed_attempts == 0) {
    page.due_ms
      += page.records.settle(job.batch.sequence_numbers.size(), outcome);
    page.cause = outcome.cause;
    delivered_ += outcome.delivered;
  } else if (outcome.what == batch_outcome::kind::success) {
    page.records.drop_oldest();
    ++set_aside_;
  } else {
    page.due_ms += set_aside_retry_ms;
  }
  if (!page.records.empty())
    return std::nullopt;
  auto result = std::move(page.advance);
  pages_.erase(job.shard);
  return result;
}

trigger_progress delivery_queue::progress(stream_position acknowledged) const {
  for (const auto& [shard, page] : pages_) {
    auto& x = acknowledged.shards.at(shard);
    // Without a sequence number, this time lets a restart notice trimming.
    x.read_ms = std::max(x.read_ms, page.records.oldest().time_ms);
    if (const auto& last = page.records.handled_sequence(); !last.empty()) {
      x.sequence = last;
      x.since_ms = 0;
      x.iterator.clear();
    }
  }
  return {std::move(acknowledged), delivered_, set_aside_};
}

std::string delivery_queue::problem() const {
  for (const auto& [shard, page] : pages_)
    if (!page.problem.empty())
      return page.problem;
  return {};
}

} // namespace covey::core::dynamodb
