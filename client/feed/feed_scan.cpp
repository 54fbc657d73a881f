#include "covey/client/feed/feed_scan.hpp"

#include "covey/core/cluster/ring/key_span.hpp"
#include "covey/core/values/collection.hpp"

#include <algorithm>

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

feed_scan::feed_scan(client& kv, const feed_options& options, uint32_t slot,
                     uint32_t key_slot)
  : kv_(kv), options_(options), slot_(static_cast<uint16_t>(slot)),
    key_slot_(key_slot) {
  how_.request = options.request;
  how_.prefix = options.key.empty() ? options.prefix : options.key;
  how_.collections = large_collections::truncated;
  how_.snapshot = kv.new_request_id().high | 1;
}

feed_scan::~feed_scan() {
  // If this fails, the leader releases the snapshot once it is idle.
  kv_.release_snapshot(how_.snapshot, slot_, options_.request);
}

bool feed_scan::pin(feed_batch& out) {
  auto pinned = kv_.pin_snapshot(how_.snapshot, slot_, options_.request);
  if (take_feed_error(pinned.code, std::move(pinned.text), out))
    return false;
  auto reply = locate_in_feed(kv_, options_, slot_, how_.snapshot);
  if (take_feed_error(reply, out))
    return false;
  if (reply.feed().first_slot() != slot_)
    return !take_feed_error(
      errc::cursor_lost,
      "two partitions have merged during the scan; start the scan again", out);
  shard_ = shard_of(reply.feed());
  choose_keys(reply.feed());
  return true;
}

void feed_scan::choose_keys(const wire::FeedPage& partition) {
  if (partition.ordered()) {
    auto keys = core::intersection({partition.start_key(), partition.end_key()},
                                   core::keys_with_prefix(how_.prefix));
    auto& range = how_.range.emplace();
    range.start = keys.first;
    range.end = keys.end;
    end_slot_ = keys.empty() ? 0 : core::slot_count;
    return;
  }
  cursor_.slot = shard_.first_slot;
  end_slot_ = shard_.end_slot;
  if (!options_.key.empty()) {
    cursor_.slot = std::max(cursor_.slot, key_slot_);
    end_slot_ = std::min(end_slot_, key_slot_ + 1);
  }
  how_.last_slot = static_cast<uint16_t>(end_slot_ - 1);
}

feed_batch feed_scan::next() {
  feed_batch result;
  if (!shard_.position && !pin(result))
    return result;
  result.first_slot = shard_.first_slot;
  result.end_slot = shard_.end_slot;
  if (cursor_.slot >= end_slot_)
    return result;
  auto page = kv_.scan(cursor_, how_);
  take_feed_error(page.code, std::move(page.text), result);
  cursor_ = page.next;
  result.partial = cursor_.slot < end_slot_;
  for (auto& entry : page.entries)
    if (!entry.values.empty() && entry.key.rfind(options_.prefix, 0) == 0
        && (options_.key.empty() || entry.key == options_.key))
      result.records.push_back(existing_record(std::move(entry)));
  return result;
}

} // namespace covey::client
