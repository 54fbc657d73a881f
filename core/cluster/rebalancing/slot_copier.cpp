#include "covey/core/cluster/rebalancing/slot_copier.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

slot_copier::slot_copier(const std::vector<group_slot>& slots,
                         std::map<uint32_t, std::vector<uint32_t>> keyspaces,
                         size_t window, uint64_t retry_ms)
  : keyspaces_(std::move(keyspaces)), window_(window), retry_ms_(retry_ms) {
  for (const auto& x : slots) {
    COVEY_CHECK(keyspaces_.count(x.group) != 0);
    COVEY_CHECK(!keyspaces_[x.group].empty());
    waiting_.insert(x);
  }
  total_ = waiting_.size();
}

void slot_copier::look_again() {
  for (auto i = resting_.begin(); i != resting_.end();)
    if (i->second == rest::again) {
      ++i;
    } else {
      waiting_.insert(i->first.second);
      i = resting_.erase(i);
    }
  sums_.stuck = 0;
}

void slot_copier::wake(uint64_t now_ms) {
  for (; !resting_.empty() && resting_.begin()->first.first <= now_ms;
       resting_.erase(resting_.begin())) {
    sums_.stuck -= resting_.begin()->second == rest::stuck ? 1 : 0;
    waiting_.insert(resting_.begin()->first.second);
  }
  for (; !paused_.empty() && paused_.begin()->first <= now_ms;
       paused_.erase(paused_.begin())) {
    auto what = paused_.begin()->second;
    under_way_.at(what).not_before_ms = 0;
    to_read_.push_back(what);
  }
}

void slot_copier::begin(uint64_t now_ms, const source_finder& sources) {
  // Those that are only compared fill no window.
  size_t begun = 0;
  for (size_t looks = 0; !waiting_.empty() && looks < max_looks
                         && read_ < window_ && begun < window_;
       ++looks) {
    // One after the other: those that are never ready must not hide the others.
    auto at = waiting_.upper_bound(looked_at_);
    if (at == waiting_.end())
      at = waiting_.begin();
    auto what = looked_at_ = *at;
    waiting_.erase(at);
    auto from = sources(what);
    if (from.members.empty()) {
      sums_.stuck += from.waits ? 0 : 1;
      resting_.emplace(due_slot{now_ms + retry_ms_, what},
                       from.waits ? rest::waits : rest::stuck);
      continue;
    }
    ++begun;
    copy x;
    x.sources = std::move(from.members);
    x.read = std::min(from.read, x.sources.size());
    x.comparing = x.read == 0;
    read_ += x.comparing ? 0 : 1;
    (x.comparing ? to_compare_ : to_read_).push_back(what);
    under_way_.emplace(what, std::move(x));
  }
}

slot_copier::work slot_copier::next(uint64_t now_ms,
                                    const source_finder& sources,
                                    size_t max_pages) {
  wake(now_ms);
  begin(now_ms, sources);
  work result;
  // The next one that was not put back meanwhile, or has gone on.
  auto take = [this](std::deque<group_slot>& from, bool comparing) {
    while (!from.empty()) {
      auto at = under_way_.find(from.front());
      from.pop_front();
      if (at == under_way_.end() || at->second.ticket != 0
          || at->second.comparing != comparing || at->second.not_before_ms != 0)
        continue;
      at->second.ticket = ++last_ticket_;
      tickets_.emplace(last_ticket_, at->first);
      return at;
    }
    return under_way_.end();
  };
  while (result.pages.size() < max_pages) {
    auto at = take(to_read_, false);
    if (at == under_way_.end())
      break;
    const auto& x = at->second;
    result.pages.push_back({x.ticket, at->first,
                            keyspaces_[at->first.group][x.keyspace],
                            x.sources[x.source], x.after});
  }
  for (auto at = take(to_compare_, true); at != under_way_.end();
       at = take(to_compare_, true))
    result.comparisons.push_back(
      {at->second.ticket, at->first, at->second.sources[at->second.source]});
  return result;
}

slot_copier::copies::iterator slot_copier::find(uint64_t ticket) {
  auto i = tickets_.find(ticket);
  return i == tickets_.end() ? under_way_.end() : under_way_.find(i->second);
}

void slot_copier::go_on(copies::iterator at) {
  tickets_.erase(at->second.ticket);
  at->second.ticket = 0;
  (at->second.comparing ? to_compare_ : to_read_).push_back(at->first);
}

void slot_copier::stored(uint64_t ticket, const std::string& after,
                         uint64_t records, uint64_t bytes) {
  auto at = find(ticket);
  if (at == under_way_.end() || at->second.comparing)
    return;
  sums_.records += records;
  sums_.bytes += bytes;
  auto& x = at->second;
  x.after = after;
  x.failures = 0;
  if (after.empty() && ++x.keyspace == keyspaces_[at->first.group].size()) {
    x.keyspace = 0;
    if (++x.source == x.read) {
      x.source = 0;
      x.comparing = true;
      --read_;
    }
  }
  go_on(at);
}

bool slot_copier::compared(uint64_t ticket, bool equal, uint64_t now_ms) {
  auto at = find(ticket);
  if (at == under_way_.end() || !at->second.comparing)
    return false;
  if (!equal) {
    put_back(at, now_ms);
    return false;
  }
  auto& x = at->second;
  if (++x.source < x.sources.size()) {
    go_on(at);
    return false;
  }
  tickets_.erase(x.ticket);
  under_way_.erase(at);
  return true;
}

void slot_copier::failed(uint64_t ticket, uint64_t now_ms) {
  auto at = find(ticket);
  if (at == under_way_.end())
    return;
  auto& x = at->second;
  if (x.comparing || ++x.failures == max_failures) {
    put_back(at, now_ms);
    return;
  }
  tickets_.erase(x.ticket);
  x.ticket = 0;
  x.not_before_ms = now_ms + retry_ms_;
  paused_.insert({x.not_before_ms, at->first});
}

void slot_copier::lost(member_index m, uint64_t now_ms) {
  for (auto i = under_way_.begin(); i != under_way_.end();) {
    auto at = i++;
    const auto& from = at->second.sources;
    if (std::find(from.begin(), from.end(), m) != from.end())
      put_back(at, now_ms);
  }
}

void slot_copier::put_back(copies::iterator at, uint64_t now_ms) {
  tickets_.erase(at->second.ticket);
  paused_.erase({at->second.not_before_ms, at->first});
  read_ -= at->second.comparing ? 0 : 1;
  resting_.emplace(due_slot{now_ms + retry_ms_, at->first}, rest::again);
  under_way_.erase(at);
}

slot_copier::progress slot_copier::so_far() const {
  auto result = sums_;
  result.slots = total_;
  result.under_way = under_way_.size();
  result.done = total_ - waiting_.size() - resting_.size() - under_way_.size();
  return result;
}

} // namespace covey::core
