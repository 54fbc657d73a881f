#include "covey/core/dynamodb/client/shard_tracker.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace covey::core::dynamodb {

namespace {

/// AWS allows ten calls of DescribeStream a second.
constexpr uint64_t urgent_listing_ms = 500;
/// A listing may lack a shard for a moment while shards roll over.
constexpr uint64_t max_listing_delay_ms = 10'000;

} // namespace

uint64_t stream_position::read_ms() const {
  std::optional<uint64_t> oldest_open;
  uint64_t newest = 0;
  for (const auto& [id, x] : shards) {
    newest = std::max(newest, x.read_ms);
    if (!x.is_finished)
      oldest_open = std::min(oldest_open.value_or(UINT64_MAX), x.read_ms);
  }
  return oldest_open.value_or(newest);
}

shard_tracker::shard_tracker(stream_position from, polling_intervals every,
                             uint64_t now_ms)
  : position_(std::move(from)), every_(every), last_change_ms_(now_ms) {
  for (const auto& [id, x] : position_.shards)
    if (!x.is_finished)
      open_[id] = {};
}

bool shard_tracker::begin_listing(uint64_t now_ms) {
  if (listing_since_ms_ || now_ms < listing_due_ms_)
    return false;
  listing_since_ms_ = now_ms;
  return true;
}

std::optional<std::string> shard_tracker::add_shards(const shard_listing& x,
                                                     uint64_t now_ms) {
  auto& known = position_.shards;
  auto is_first = known.empty();
  auto read_ms = is_first ? position_.since_ms : position_.read_ms();
  std::set<std::string_view> listed;
  for (const auto& shard : x.shards)
    listed.insert(shard.id);
  std::optional<std::string> unknown_parent;
  for (const auto& shard : x.shards) {
    const auto& parent = shard.parent;
    if (known.count(shard.id) == 0) {
      if (!is_first && !parent.empty()
          && known.count(parent) + listed.count(parent) == 0) {
        unknown_parent = parent;
        continue;
      }
      known[shard.id] = {{}, is_first ? position_.since_ms : 0, read_ms};
      open_[shard.id] = {};
      last_change_ms_ = now_ms;
    }
    if (auto i = open_.find(shard.id); i != open_.end())
      i->second.is_closed = shard.is_closed;
  }
  // A shard below a gap waits, although its own parent is listed.
  for (const auto& shard : x.shards)
    if (auto i = open_.find(shard.id); i != open_.end()) {
      i->second.parent = shard.parent;
      i->second.is_listed
        = known.count(shard.parent) != 0 || listed.count(shard.parent) == 0;
    }
  return unknown_parent;
}

std::optional<std::string> shard_tracker::end_listing(const shard_listing& x,
                                                      uint64_t now_ms) {
  auto began_ms = std::exchange(listing_since_ms_, std::nullopt).value_or(0);
  auto missing = add_shards(x, now_ms);
  std::set<std::string_view> listed;
  std::set<std::string_view> parents;
  for (const auto& shard : x.shards) {
    listed.insert(shard.id);
    parents.insert(shard.parent);
  }
  std::vector<std::string> expired;
  for (const auto& [id, shard] : open_) {
    if (listed.count(id) != 0)
      continue;
    if (position_.shards.at(id).skips_expired_records(x.date_ms))
      expired.push_back(id);
    else
      missing = id;
  }
  auto has_gaps = missing || !expired.empty();
  auto is_urgent = has_gaps || now_ms < expects_shards_until_ms_;
  listing_due_ms_
    = now_ms
      + (is_urgent ? std::min(every_.listing_ms, urgent_listing_ms)
                   : every_.listing_ms);
  if (has_gaps) {
    has_gaps_since_ms_ = has_gaps_since_ms_.value_or(now_ms);
    if (began_ms < *has_gaps_since_ms_ + max_listing_delay_ms)
      return std::nullopt;
    if (!missing)
      drop_shards(expired, now_ms);
    return missing;
  }
  has_gaps_since_ms_.reset();
  listed_ms_ = began_ms;
  is_disabled_ = x.is_disabled;
  // An empty position would be taken for a first start.
  auto& known = position_.shards;
  for (auto i = known.begin(); i != known.end() && !open_.empty();)
    i = listed.count(i->first) + parents.count(i->first) == 0 ? known.erase(i)
                                                              : std::next(i);
  return std::nullopt;
}

bool shard_tracker::is_readable(const open_shard& x) const {
  return x.is_listed && !x.is_busy && open_.count(x.parent) == 0;
}

std::optional<shard_request> shard_tracker::begin_read(uint64_t now_ms) {
  auto next = open_.end();
  for (auto i = open_.begin(); i != open_.end(); ++i)
    if (i->second.due_ms <= now_ms && is_readable(i->second)
        && (next == open_.end() || i->second.due_ms < next->second.due_ms))
      next = i;
  if (next == open_.end())
    return std::nullopt;
  next->second.is_busy = true;
  next->second.requested_ms = now_ms;
  return shard_request{next->first, position_.shards.at(next->first),
                       next->second.is_closed};
}

void shard_tracker::finish_shard(const std::string& id, uint64_t now_ms) {
  open_.erase(id);
  const auto& parent = position_.shards.at(id);
  auto has_children = false;
  for (const auto& [child_id, x] : open_)
    if (x.parent == id) {
      auto& child = position_.shards.at(child_id);
      // No record may be skipped that follows one that was handled.
      child.since_ms = std::min(child.since_ms, parent.since_ms);
      child.read_ms = std::max(child.read_ms, parent.read_ms);
      has_children = true;
    }
  last_change_ms_ = now_ms;
  if (has_children)
    return;
  expects_shards_until_ms_ = now_ms + max_listing_delay_ms;
  listing_due_ms_ = std::min(listing_due_ms_, listed_ms_ + urgent_listing_ms);
}

void shard_tracker::drop_shards(const std::vector<std::string>& ids,
                                uint64_t now_ms) {
  for (const auto& id : ids)
    if (!open_.at(id).is_busy) {
      position_.shards.at(id).is_finished = true;
      finish_shard(id, now_ms);
    }
}

void shard_tracker::end_read(const shard_advance& x, uint64_t now_ms) {
  using kind = shard_advance::kind;
  auto& position = position_.shards.at(x.shard) = x.to;
  if (position.is_finished)
    return finish_shard(x.shard, now_ms);
  auto& shard = open_.at(x.shard);
  if (x.what != kind::empty)
    shard.empty_pages_needed
      = x.what == kind::old_records ? empty_pages_at_end : 0;
  else if (shard.empty_pages_needed > 0)
    --shard.empty_pages_needed;
  auto has_writes
    = x.what == kind::recent_records || x.what == kind::old_records;
  if (has_writes)
    last_change_ms_ = now_ms;
  auto is_at_end
    = !has_writes && !shard.is_closed && shard.empty_pages_needed == 0;
  shard.at_end_ms = is_at_end ? shard.requested_ms : 0;
  auto pauses = x.what == kind::empty && shard.empty_pages_needed == 0;
  if (pauses && is_at_end)
    position.read_ms = std::max(position.read_ms, x.date_ms);
  shard.due_ms
    = pauses ? std::max(now_ms, shard.requested_ms + every_.shard_ms) : now_ms;
  shard.is_busy = false;
}

uint64_t shard_tracker::next_due_ms() const {
  auto result = listing_since_ms_ ? UINT64_MAX : listing_due_ms_;
  for (const auto& [id, x] : open_)
    if (is_readable(x))
      result = std::min(result, x.due_ms);
  return result;
}

uint64_t shard_tracker::quiet_ms() const {
  // An enabled stream always has an open shard, even if none is listed yet.
  if (open_.empty() && !position_.shards.empty() && !is_disabled_)
    return 0;
  auto checked_ms = listed_ms_;
  for (const auto& [id, x] : open_)
    checked_ms = std::min(checked_ms, x.at_end_ms);
  return checked_ms - std::min(checked_ms, last_change_ms_);
}

bool shard_tracker::has_ended() const {
  return is_disabled_ && open_.empty() && !has_gaps_since_ms_;
}

} // namespace covey::core::dynamodb
