#include "covey/client/archive/changed_keys.hpp"

#include "covey/client/common/interrupt.hpp"
#include "covey/client/feed/feed_follower.hpp"

#include <algorithm>

namespace covey::client {

namespace {

/// Of the set and the sorted list, for each key.
constexpr uint64_t changed_key_overhead_bytes = 128;
/// Writers may be as fast as this reader, which then never sees the end.
constexpr auto max_open_read_time = std::chrono::seconds{5};

} // namespace

changed_keys::changed_keys(client& kv, const request_options& how,
                           const std::string& cursor, uint64_t max_bytes)
  : kv_(kv), shards_(parse_feed_cursor(cursor)), max_bytes_(max_bytes) {
  options_.request = how;
  options_.follows = false;
  if (shards_.empty())
    why_unknown_ = "there is no earlier point to continue";
}

void changed_keys::add(wire::FeedRecord& x) {
  if (x.kind() == wire::FeedRecord::FLUSH) {
    why_unknown_ = "the keyspace was flushed";
  } else if (auto [key, is_first] = keys_.insert(std::move(*x.mutable_key()));
             is_first) {
    existed_ += x.created() ? 0 : 1;
    bytes_ += key->size() + changed_key_overhead_bytes;
    if (bytes_ > max_bytes_)
      why_unknown_ = "the changed keys exceed --memory-mb";
  }
}

void changed_keys::read(const std::vector<feed_shard>& ends) {
  if (!why_unknown_.empty())
    return;
  using clock = std::chrono::steady_clock;
  auto deadline = ends.empty() ? clock::now() + max_open_read_time
                               : clock::time_point::max();
  feed_follower feed{kv_, options_, shards_, ends};
  while (!feed.is_done() && why_unknown_.empty()
         && (keys_.empty() || clock::now() < deadline)) {
    if (was_interrupted())
      throw backup_error{"interrupted"};
    auto batch = feed.next();
    if (batch.code == errc::cursor_lost || batch.code == errc::storage_failed)
      why_unknown_
        = "the change feed no longer has all changes since the last point";
    else
      for (auto& record : checked(std::move(batch)).records)
        add(record);
  }
  shards_ = feed.shards();
  auto has_reached = [](const feed_shard& x, const feed_shard& end) {
    return x.first_slot == end.first_slot && x.position >= end.position;
  };
  if (why_unknown_.empty() && !ends.empty()
      && !std::equal(shards_.begin(), shards_.end(), ends.begin(), ends.end(),
                     has_reached))
    why_unknown_ = "the change feed does not reach the snapshot";
  if (!why_unknown_.empty())
    keys_.clear();
}

std::vector<std::string> changed_keys::take_places(slot_rule slots) {
  std::vector<std::string> result;
  result.reserve(keys_.size());
  for (auto key = keys_.begin(); key != keys_.end(); key = keys_.erase(key))
    result.push_back(place_of(slot_by_rule(slots, *key), *key));
  std::sort(result.begin(), result.end());
  return result;
}

} // namespace covey::client
