#include "covey/client/feed/feed_follower.hpp"

#include <algorithm>
#include <utility>

namespace covey::client {

namespace {

/// Of the pages that are in flight or not taken yet.
constexpr size_t max_feed_reads = 8;
constexpr auto idle_batch_period = std::chrono::milliseconds{200};

} // namespace

feed_follower::feed_follower(client& kv, const feed_options& options,
                             std::vector<feed_shard> shards,
                             const std::vector<key_version>& ends)
  : kv_(kv), options_(options), shards_(std::move(shards)) {
  for (const auto& end : ends) {
    ready_.push_back(progress_.size());
    progress_.push_back({end});
  }
}

void feed_follower::send(size_t shard) {
  auto& x = progress_[shard];
  x.sent = std::chrono::steady_clock::now();
  auto query
    = feed_query(options_, shards_[shard].first_slot,
                 x.waits ? wire::FeedQuery::WAIT : wire::FeedQuery::READ);
  auto& after = *query.mutable_feed()->mutable_after();
  after.set_era(shards_[shard].position.era);
  after.set_counter(shards_[shard].position.counter);
  kv_.read_feed(std::move(query), options_.request,
                [to = inbox_, shard](wire::ScanReply&& reply) {
                  std::lock_guard<std::mutex> guard{to->mutex};
                  to->replies.emplace_back(shard, std::move(reply));
                  to->filled.notify_one();
                });
}

feed_follower::time_point feed_follower::send_requests(time_point until) {
  auto now = std::chrono::steady_clock::now();
  for (auto shard : std::exchange(resting_, {})) {
    auto due = progress_[shard].retries.not_before();
    if (due > now) {
      resting_.push_back(shard);
      until = std::min(until, due);
    } else if (progress_[shard].waits) {
      send(shard);
    } else {
      ready_.push_back(shard);
    }
  }
  for (; !ready_.empty() && reads_ < max_feed_reads; ready_.pop_front()) {
    ++reads_;
    send(ready_.front());
  }
  return until;
}

bool feed_follower::take(size_t shard, wire::ScanReply& reply,
                         feed_batch& out) {
  auto& x = progress_[shard];
  reads_ -= x.waits ? 0 : 1;
  out.first_slot = shards_[shard].first_slot;
  out.end_slot = shards_[shard].end_slot;
  out.partial = x.is_partial;
  if (take_feed_error(reply, out)) {
    // Waits probe a failed partition, because they keep no other one from being
    // read. A node that refuses waits is polled instead.
    x.waits = out.code != errc::overloaded && options_.follows;
    resting_.push_back(shard);
    return x.retries.note_failure(out.code, x.sent, options_.request.timeout);
  }
  x.retries = {};
  auto& page = *reply.mutable_feed();
  auto position = position_of(page);
  auto was_wait = x.waits;
  auto has_advanced = !was_wait && position != shards_[shard].position;
  if (!was_wait)
    shards_[shard].position = position;
  // A busy partition probably has more by now, so it is read again at once.
  x.waits = page.at_end() && (!has_advanced || page.records().empty());
  if (!options_.follows && position >= x.end && !page.partial())
    ++finished_;
  else if (x.waits)
    send(shard);
  else
    ready_.push_back(shard);
  // The filter may leave nothing but the news that an operation has ended.
  if (page.records().empty() && (was_wait || !x.is_partial || page.partial()))
    return false;
  out.partial = x.is_partial = page.partial();
  for (auto& record : *page.mutable_records())
    out.records.push_back(std::move(record));
  return true;
}

feed_batch feed_follower::next() {
  auto until = std::chrono::steady_clock::now() + idle_batch_period;
  while (!is_done() && std::chrono::steady_clock::now() < until) {
    auto wake = send_requests(until);
    std::unique_lock<std::mutex> guard{inbox_->mutex};
    if (!inbox_->filled.wait_until(guard, wake, [this] {
          return !inbox_->replies.empty();
        }))
      continue;
    auto [shard, reply] = std::move(inbox_->replies.front());
    inbox_->replies.pop_front();
    guard.unlock();
    if (feed_batch result; take(shard, reply, result))
      return result;
  }
  return {};
}

} // namespace covey::client
