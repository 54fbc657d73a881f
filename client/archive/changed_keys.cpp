#include "covey/client/archive/changed_keys.hpp"

#include "covey/client/common/interrupt.hpp"
#include "covey/client/feed/feed_follower.hpp"

#include <algorithm>

namespace covey::client {

namespace {

/// Writers may be as fast as this reader, which then never sees the end.
constexpr auto max_open_read_time = std::chrono::seconds{5};

} // namespace

changed_keys::changed_keys(client& kv, options given, const std::string& cursor)
  : kv_(kv), given_(std::move(given)), shards_(parse_feed_cursor(cursor)),
    changes_(given_.max_bytes) {
  feed_.request = given_.how;
  feed_.follows = false;
  if (shards_.empty())
    why_unknown_ = "there is no earlier point to continue";
}

void changed_keys::add(const wire::FeedRecord& x) {
  if (x.kind() == wire::FeedRecord::FLUSH) {
    why_unknown_ = "the keyspace was flushed";
    return;
  }
  key_change found{!x.created()};
  if (auto elements = given_.has_patches && x.has_elements()
                        ? core::decode_element_changes(x.elements())
                        : std::nullopt) {
    found.is_whole = false;
    found.old_first = elements->old_first;
    for (auto& span : elements->spans)
      found.spans.add(std::move(span));
    if (x.type() == to_string(core::value_kind::stream))
      found.spans.add(core::span_of_element(core::stream_state_key));
  }
  changes_.add(place_of(slot_by_rule(given_.slots, x.key()), x.key()),
               std::move(found));
}

void changed_keys::read(const std::vector<feed_shard>& ends) {
  if (!why_unknown_.empty())
    return;
  using clock = std::chrono::steady_clock;
  auto deadline = ends.empty() ? clock::now() + max_open_read_time
                               : clock::time_point::max();
  feed_follower feed{kv_, feed_, shards_, ends};
  while (!feed.is_done() && why_unknown_.empty()
         && (changes_.empty() || clock::now() < deadline)) {
    if (was_interrupted())
      throw tool_error{"interrupted"};
    auto batch = feed.next();
    if (batch.code == errc::cursor_lost || batch.code == errc::storage_failed)
      why_unknown_
        = "the change feed no longer has all changes since the last point, "
          "or the cluster has returned to an earlier state";
    else
      for (const auto& record : checked(std::move(batch)).records)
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
    changes_ = key_changes{0};
}

} // namespace covey::client
