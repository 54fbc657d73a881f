#include "covey/client/feed/feed_scan.hpp"

#include "covey/core/types/collection.hpp"

namespace covey::client {

namespace {

wire::FeedRecord existing_record(scan_entry&& entry) {
  wire::FeedRecord result;
  result.set_kind(wire::FeedRecord::EXISTING);
  result.set_key(std::move(entry.key));
  auto& value = entry.values.front();
  auto type = core::kind_of(value);
  result.set_type(core::to_string(type));
  if (type == core::value_kind::string)
    result.set_value(std::move(value));
  if (!entry.expires_at_ms.empty())
    result.set_expires_at_ms(entry.expires_at_ms.front());
  return result;
}

} // namespace

feed_scan::feed_scan(client& kv, const feed_options& options, uint32_t slot)
  : kv_(kv), options_(options), slot_(static_cast<uint16_t>(slot)),
    snapshot_(kv.new_request_id().high | 1), cursor_{slot, {}} {}

feed_scan::~feed_scan() {
  // If this fails, the leader releases the snapshot once it is idle.
  kv_.release_snapshot(snapshot_, slot_, options_.request);
}

bool feed_scan::pin(feed_batch& out) {
  auto pinned = kv_.pin_snapshot(snapshot_, slot_, options_.request);
  if (take_feed_error(pinned.code, std::move(pinned.text), out))
    return false;
  auto reply = locate_in_feed(kv_, options_, slot_, snapshot_);
  shard_ = shard_of(reply.feed());
  return !take_feed_error(reply, out);
}

feed_batch feed_scan::next() {
  feed_batch result;
  if (!shard_.position && !pin(result))
    return result;
  result.first_slot = shard_.first_slot;
  result.end_slot = shard_.end_slot;
  auto end_slot = options_.key.empty() ? shard_.end_slot : slot_ + 1U;
  scan_options how;
  how.request = options_.request;
  how.prefix = options_.key.empty() ? options_.prefix : options_.key;
  how.last_slot = static_cast<uint16_t>(end_slot - 1);
  how.collections = large_collections::truncated;
  how.snapshot = snapshot_;
  auto page = kv_.scan(cursor_, how);
  take_feed_error(page.code, std::move(page.text), result);
  cursor_ = page.next;
  result.partial = cursor_.slot < end_slot;
  for (auto& entry : page.entries)
    if (!entry.values.empty() && entry.key.rfind(options_.prefix, 0) == 0
        && (options_.key.empty() || entry.key == options_.key))
      result.records.push_back(existing_record(std::move(entry)));
  return result;
}

} // namespace covey::client
