#include "covey/client/feed/feed_follower.hpp"

#include "covey/core/feed/feed_record.hpp"

#include <algorithm>
#include <utility>

namespace covey::client {

namespace {

/// Of the pages that are in flight or not taken yet.
constexpr size_t max_feed_reads = 8;
constexpr auto idle_batch_period = std::chrono::milliseconds{200};

} // namespace

feed_follower::feed_follower(client& kv, const feed_options& options,
                             const std::vector<feed_shard>& shards,
                             std::map<uint32_t, key_version> ends,
                             uint32_t key_slot)
  : kv_(kv), options_(options), ends_(std::move(ends)), key_slot_(key_slot) {
  for (const auto& x : shards)
    add(x);
}

void feed_follower::add(const feed_shard& x) {
  ready_.push_back(shards_.size());
  shards_.push_back(x);
  progress_.emplace_back();
}

bool feed_follower::divide(size_t shard, uint32_t slot,
                           const key_version& position) {
  auto& x = shards_[shard];
  if (slot <= x.first_slot || slot >= x.end_slot)
    return true;
  feed_shard rest{slot, std::exchange(x.end_slot, slot), position};
  if (options_.key.empty()) {
    add(rest);
  } else if (key_slot_ >= slot) {
    x = rest;
    return false;
  }
  return true;
}

bool feed_follower::advance(size_t shard, wire::FeedPage& page,
                            feed_batch& out) {
  if (!std::exchange(shards_[shard].position, position_of(page))) {
    // The partition has had fewer slots since its oldest record.
    if (!divide(shard, page.end_slot(), {})) {
      page.clear_records();
      return false;
    }
    out.end_slot = shards_[shard].end_slot = page.end_slot();
  }
  constexpr auto start = core::position_after_split;
  return divide(shard, page.split_slot(), {start.era, start.counter});
}

bool feed_follower::has_ended(const feed_shard& x,
                              const wire::FeedPage& page) const {
  if (options_.follows || page.partial())
    return false;
  auto end = ends_.lower_bound(x.first_slot);
  if (end != ends_.end() && end->first == x.first_slot)
    return x.position >= end->second || page.at_end();
  // The partition has had the key earlier, or was added after the start.
  return end != ends_.begin() || page.at_end();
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
  feed_queries::send(kv_, std::move(query), options_.request,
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
    x.waits = out.code != errc::overloaded && options_.follows
              && shards_[shard].position;
    resting_.push_back(shard);
    return x.retries.note_failure(out.code, x.sent, options_.request.timeout);
  }
  x.retries = {};
  auto& page = *reply.mutable_feed();
  auto position = position_of(page);
  auto was_wait = x.waits;
  auto has_advanced = !was_wait && position != shards_[shard].position;
  auto is_same_partition = was_wait || advance(shard, page, out);
  // A busy partition probably has more by now, so it is read again at once.
  x.waits = is_same_partition && page.at_end()
            && (!has_advanced || page.records().empty());
  if (is_same_partition && has_ended(shards_[shard], page))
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
