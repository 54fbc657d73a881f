#include "covey/client/backup/partition_snapshots.hpp"

#include "covey/client/backup/manifest.hpp"
#include "covey/messages/status/partition_health.hpp"

#include <future>
#include <utility>

namespace covey::client {

namespace {

/// Well below the time after which a leader releases an idle pin.
constexpr auto cut_keep_period = std::chrono::minutes{1};

} // namespace

partition_snapshots::partition_snapshots(client& kv, request_options how,
                                         const wire::KeyspaceStatus& keyspace,
                                         uint64_t id)
  : kv_(kv), how_(std::move(how)),
    id_(id != 0 ? id : kv.new_request_id().high | 1) {
  if (!keyspace.splits().empty())
    cut_.emplace(kv_, how_, id_);
  for (const auto& range : ranges_of(keyspace))
    partitions_[range.first_slot()] = {range.end_slot(), id != 0 && !cut_};
}

partition_snapshots::~partition_snapshots() {
  if (!release_all().ok() && report_failed_release_)
    report_failed_release_(id_);
}

result partition_snapshots::release_all() {
  auto outcome = cut_ ? cut_->release() : result{};
  for (auto& [first_slot, x] : partitions_) {
    if (!x.may_be_pinned)
      continue;
    auto released = release(first_slot);
    x.may_be_pinned = !released.ok();
    if (x.may_be_pinned)
      outcome = std::move(released);
  }
  return outcome;
}

result partition_snapshots::pin_all() {
  for (const auto& [first_slot, x] : partitions_)
    if (auto outcome = pin(first_slot); !outcome.ok())
      return outcome;
  holds_all_ = true;
  kept_ = clock::now();
  return {};
}

result partition_snapshots::locate(std::vector<feed_shard>& out) {
  constexpr size_t max_in_flight = 256;
  std::map<uint32_t, std::future<wire::ScanReply>> replies;
  auto ask = [&](uint32_t slot) {
    auto query = feed_query({}, slot, wire::FeedQuery::LOCATE);
    query.set_snapshot(id_);
    query.set_max_bytes(1);
    auto reply = std::make_shared<std::promise<wire::ScanReply>>();
    replies[slot] = reply->get_future();
    feed_queries::send(kv_, std::move(query), how_,
                       [reply](wire::ScanReply&& x) {
                         reply->set_value(std::move(x));
                       });
  };
  out.clear();
  keys_ = 0;
  result outcome;
  auto unasked = partitions_.begin();
  for (uint32_t slot = 0; slot < core::slot_count && outcome.ok();
       slot = out.back().end_slot) {
    while (unasked != partitions_.end() && replies.size() < max_in_flight)
      ask((unasked++)->first);
    if (replies.count(slot) == 0)
      ask(slot);
    auto reply = replies.extract(slot).mapped().get();
    outcome.code = static_cast<errc>(reply.code());
    outcome.text = reply.text();
    keys_ = keys_ && reply.feed().has_keys()
              ? std::optional{*keys_ + reply.feed().keys()}
              : std::nullopt;
    if (out.emplace_back(shard_of(reply.feed())).first_slot != slot
        && outcome.ok())
      outcome.code = errc::behind;
  }
  return outcome;
}

partition_snapshots::partition_map::iterator
partition_snapshots::find(uint32_t slot) {
  return std::prev(partitions_.upper_bound(slot));
}

result partition_snapshots::take_or_keep_cut() {
  // The other threads wait here for the response.
  std::lock_guard<std::mutex> guard{mutex_};
  auto now = clock::now();
  if (kept_ && now < *kept_ + cut_keep_period)
    return {};
  // Locating counts as a read of each pin.
  std::vector<feed_shard> unused;
  auto outcome = !cut_ ? locate(unused) : kept_ ? cut_->keep() : cut_->take();
  if (outcome.ok())
    kept_ = now;
  return outcome;
}

result partition_snapshots::pin(uint32_t slot) {
  if (cut_ || holds_all_)
    return take_or_keep_cut();
  std::unique_lock<std::mutex> guard{mutex_};
  auto& [first_slot, x] = *find(slot);
  if (x.is_pinned)
    return {};
  x.may_be_pinned = true;
  guard.unlock();
  auto outcome = kv_.pin_snapshot(id_, static_cast<uint16_t>(first_slot), how_);
  guard.lock();
  x.is_pinned = x.is_pinned || outcome.ok();
  return outcome;
}

void partition_snapshots::finish(uint32_t first, uint32_t end) {
  // If a release fails, the destructor tries again, and in the end the pin
  // times out.
  std::unique_lock<std::mutex> guard{mutex_};
  if (cut_ || holds_all_)
    return;
  auto& [first_slot, x] = *find(first);
  x.slots_read += end - first;
  if (x.slots_read < x.end_slot - first_slot)
    return;
  guard.unlock();
  // No other thread uses the partition any more.
  x.may_be_pinned = !release(first_slot).ok();
}

result partition_snapshots::release(uint32_t first_slot) {
  return kv_.release_snapshot(id_, static_cast<uint16_t>(first_slot), how_);
}

} // namespace covey::client
