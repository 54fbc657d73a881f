#include "covey/client/feed/feed_follower.hpp"

#include "covey/core/linearizable/feed/feed_record.hpp"

#include <algorithm>
#include <utility>

namespace covey::client {

namespace {

/// Of the pages that are in flight or not taken yet.
constexpr size_t max_feed_reads = 8;
constexpr auto idle_batch_period = std::chrono::milliseconds{200};

constexpr auto missed_merge_text
  = "the feed no longer has the changes after this cursor: their partition has "
    "been merged into another";

/// The leader filters the flushes of an ordered keyspace, which name their
/// keys.
bool is_flush_of_other_keys(const wire::FeedRecord& x,
                            const wire::FeedPage& page,
                            const feed_batch& batch) {
  return x.kind() == wire::FeedRecord::FLUSH && !page.ordered()
         && (page.key_slot() < batch.first_slot
             || page.key_slot() >= batch.end_slot);
}

} // namespace

feed_follower::feed_follower(client& kv, const feed_options& options,
                             const std::vector<feed_shard>& shards,
                             const std::vector<feed_shard>& ends)
  : kv_(kv), options_(options), first_slot_(shards.front().first_slot) {
  for (const auto& x : shards)
    add(x);
  for (const auto& x : ends)
    ends_[x.first_slot] = x.position;
}

bool feed_follower::is_done() const {
  return std::all_of(shards_.begin(), shards_.end(), [](const auto& x) {
    return x.second.is_finished;
  });
}

std::vector<feed_shard> feed_follower::shards() const {
  std::vector<feed_shard> result;
  for (auto slot = first_slot_; result.size() < shards_.size();
       slot = result.back().end_slot)
    result.push_back(shards_.at(slot).shard);
  return result;
}

void feed_follower::add(const feed_shard& x) {
  shards_.emplace(x.first_slot, progress{x});
  ready_.push_back(x.first_slot);
}

void feed_follower::remove(uint32_t first_slot) {
  shards_.erase(first_slot);
  ready_.erase(std::remove(ready_.begin(), ready_.end(), first_slot),
               ready_.end());
  resting_.erase(std::remove(resting_.begin(), resting_.end(), first_slot),
                 resting_.end());
}

const feed_follower::progress*
feed_follower::lost_successor(const progress& x) const {
  auto i = shards_.find(x.shard.end_slot);
  return i != shards_.end() && i->second.lost_after != 0 ? &i->second : nullptr;
}

bool feed_follower::hold_loss(progress& x, const std::string& text) {
  for (auto& [slot, left] : shards_) {
    if (left.shard.end_slot != x.shard.first_slot)
      continue;
    x.lost_after = requests_;
    x.loss = text;
    if (std::exchange(left.is_finished, false)) {
      left.waits = false;
      ready_.push_back(slot);
    }
    return true;
  }
  return false;
}

bool feed_follower::fits(const feed_shard& x,
                         const wire::FeedPage& page) const {
  auto end_slot = x.position ? x.end_slot : page.end_slot();
  auto is_new = [&](uint32_t slot) {
    return slot != x.end_slot && shards_.count(slot) == 0;
  };
  if ((end_slot != x.end_slot && !is_new(end_slot))
      || (page.split_slot() != 0
          && (page.split_slot() == end_slot || !is_new(page.split_slot()))))
    return false;
  // A read from zero has given the shard the ranges of all earlier merges.
  if (page.merged_slot() != end_slot)
    return true;
  auto i = shards_.find(end_slot);
  if (i == shards_.end())
    return false;
  const auto& source = i->second.shard;
  auto has_same_end = source.end_slot == page.merged_end_slot();
  if (!source.position)
    return has_same_end || is_new(page.merged_end_slot());
  const auto& last = page.merged_position();
  return has_same_end
         && source.position == key_version{last.era(), last.counter()};
}

void feed_follower::advance(feed_shard& x, const wire::FeedPage& page,
                            feed_batch& out) {
  auto divide = [&](uint32_t slot, const key_version& position) {
    if (slot != x.end_slot)
      add({slot, std::exchange(x.end_slot, slot), position});
  };
  if (!std::exchange(x.position, position_of(page))) {
    // The partition has had fewer slots since its oldest record.
    divide(page.end_slot(), {});
    out.end_slot = x.end_slot;
  }
  if (page.split_slot() != 0) {
    constexpr auto start = core::position_after_split;
    divide(page.split_slot(), {start.era, start.counter});
  } else if (page.merged_slot() == x.end_slot) {
    x.end_slot = shards_.at(page.merged_slot()).shard.end_slot;
    remove(page.merged_slot());
    // A shard without a position may also stand for later partitions.
    divide(page.merged_end_slot(), {});
  }
}

bool feed_follower::has_ended(const progress& x,
                              const wire::FeedPage& page) const {
  if (options_.follows || page.partial() || lost_successor(x) != nullptr)
    return false;
  auto end = ends_.find(x.shard.first_slot);
  return page.at_end()
         || (end != ends_.end() && x.shard.position >= end->second);
}

void feed_follower::send(progress& x) {
  x.sent = std::chrono::steady_clock::now();
  x.request = ++requests_;
  auto query
    = feed_query(options_, x.shard.first_slot,
                 x.waits ? wire::FeedQuery::WAIT : wire::FeedQuery::READ);
  auto& after = *query.mutable_feed()->mutable_after();
  after.set_era(x.shard.position.era);
  after.set_counter(x.shard.position.counter);
  auto done = [to = inbox_, slot = x.shard.first_slot, request = x.request,
               is_read = !x.waits](wire::ScanReply&& reply) {
    std::lock_guard<std::mutex> guard{to->mutex};
    to->responses.push_back({slot, request, is_read, std::move(reply)});
    to->filled.notify_one();
  };
  feed_queries::send(kv_, std::move(query), options_.request, std::move(done));
}

feed_follower::time_point feed_follower::send_requests(time_point until) {
  auto now = std::chrono::steady_clock::now();
  for (auto slot : std::exchange(resting_, {})) {
    auto& x = shards_.at(slot);
    auto due = x.retries.not_before();
    if (due > now) {
      resting_.push_back(slot);
      until = std::min(until, due);
    } else if (x.waits) {
      send(x);
    } else {
      ready_.push_back(slot);
    }
  }
  for (; !ready_.empty() && reads_ < max_feed_reads; ready_.pop_front()) {
    ++reads_;
    send(shards_.at(ready_.front()));
  }
  return until;
}

bool feed_follower::take(response& answer, feed_batch& out) {
  reads_ -= answer.is_read ? 1 : 0;
  auto i = shards_.find(answer.first_slot);
  // A merge has removed the shard since.
  if (i == shards_.end() || i->second.request != answer.request)
    return false;
  auto& x = i->second;
  out.first_slot = x.shard.first_slot;
  out.end_slot = x.shard.end_slot;
  out.partial = x.is_partial;
  auto& page = *answer.reply.mutable_feed();
  if (!take_feed_error(answer.reply, out)
      && (page.first_slot() != x.shard.first_slot
          || (answer.is_read && !fits(x.shard, page))))
    take_feed_error(errc::cursor_lost, missed_merge_text, out);
  if (out.code == errc::cursor_lost)
    return !hold_loss(x, out.text);
  if (!out.ok()) {
    // Waits probe a failed partition, because they keep no other one from being
    // read. A node that refuses waits is polled instead.
    x.waits
      = out.code != errc::overloaded && options_.follows && x.shard.position;
    resting_.push_back(x.shard.first_slot);
    return x.retries.note_failure(out.code, x.sent, options_.request.timeout);
  }
  const auto* lost = lost_successor(x);
  auto rules_out_merge = x.shard.position && page.at_end()
                         && page.split_slot() == 0 && page.merged_slot() == 0
                         && !page.awaits_merge();
  if (lost == nullptr || x.request <= lost->lost_after || !rules_out_merge)
    return take_page(x, page, out);
  out.first_slot = lost->shard.first_slot;
  out.end_slot = lost->shard.end_slot;
  return take_feed_error(errc::cursor_lost, lost->loss, out);
}

bool feed_follower::take_page(progress& x, wire::FeedPage& page,
                              feed_batch& out) {
  x.retries = {};
  auto was_wait = x.waits;
  auto has_advanced = !was_wait && position_of(page) != x.shard.position;
  if (!was_wait)
    advance(x.shard, page, out);
  // A busy partition probably has more by now, so it is read again at once.
  x.waits = page.at_end() && (!has_advanced || page.records().empty());
  if (has_ended(x, page))
    x.is_finished = true;
  else if (x.waits)
    send(x);
  else
    ready_.push_back(x.shard.first_slot);
  for (auto& record : *page.mutable_records())
    if (options_.key.empty() || !is_flush_of_other_keys(record, page, out))
      out.records.push_back(std::move(record));
  // The filter may leave nothing but the news that an operation has ended.
  if (out.records.empty() && (was_wait || !x.is_partial || page.partial()))
    return false;
  out.partial = x.is_partial = page.partial();
  return true;
}

feed_batch feed_follower::next() {
  auto until = std::chrono::steady_clock::now() + idle_batch_period;
  while (!is_done() && std::chrono::steady_clock::now() < until) {
    auto wake = send_requests(until);
    std::unique_lock<std::mutex> guard{inbox_->mutex};
    if (!inbox_->filled.wait_until(guard, wake, [this] {
          return !inbox_->responses.empty();
        }))
      continue;
    auto answer = std::move(inbox_->responses.front());
    inbox_->responses.pop_front();
    guard.unlock();
    if (feed_batch result; take(answer, result))
      return result;
  }
  return {};
}

} // namespace covey::client
