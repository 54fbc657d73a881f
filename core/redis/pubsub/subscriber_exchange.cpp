#include "covey/core/redis/pubsub/subscriber_exchange.hpp"

#include "covey/core/base/bytes.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

void subscriber_exchange::add(const std::string& group, int64_t change) {
  auto entry = own_.try_emplace(group).first;
  auto& x = entry->second;
  by_version_.erase(std::exchange(x.version, ++version_));
  by_version_.emplace_hint(by_version_.end(), version_, entry);
  if ((x.count += change) == 0)
    emptied_.push_back(version_);
}

bool subscriber_exchange::is_known(uint64_t wanted, uint64_t now_ms) const {
  return std::all_of(peers_.begin(), peers_.end(), [&](const auto& entry) {
    const auto& x = entry.second;
    return !x.is_awaited || x.acknowledged.value_or(wanted) >= wanted
           || now_ms >= x.unanswered_ms.value_or(now_ms) + patience_ms;
  });
}

void subscriber_exchange::connect(peer_id id, bool is_awaited) {
  disconnect(id);
  peers_[id].is_awaited = is_awaited;
  // The peer may not have noticed that this node has started again.
  bus_.send(id, {bus_kind::subscribers, 0, {}, {}});
  bus_.send(id, {bus_kind::subscribers_seen, 0, {}, {}});
}

void subscriber_exchange::disconnect(peer_id id) {
  if (auto gone = peers_.extract(id))
    forget_counts(gone.mapped());
}

void subscriber_exchange::forget_counts(peer& x) {
  for (const auto& [group, count] : std::exchange(x.counts, {}))
    on_change_(group, -count);
  x.received = 0;
}

void subscriber_exchange::receive_counts(peer& from, const bus_record& x) {
  auto after = byte_reader{x.name}.varint();
  if (after == 0)
    forget_counts(from);
  if (after > from.received)
    return;
  from.received = x.number;
  for (byte_reader in{x.body}; in.ok() && in.remaining() > 0;) {
    auto group = in.bytes();
    auto count = static_cast<int64_t>(in.varint() & UINT32_MAX);
    auto known = from.counts.try_emplace(std::string{group}).first;
    on_change_(group, count - std::exchange(known->second, count));
    if (count == 0)
      from.counts.erase(known);
  }
}

void subscriber_exchange::handle(peer_id from, const bus_record& x) {
  auto i = peers_.find(from);
  if (i == peers_.end())
    return;
  if (x.kind == bus_kind::subscribers) {
    receive_counts(i->second, x);
    bus_.send(from, {bus_kind::subscribers_seen, i->second.received, {}, {}});
  } else if (x.number <= version_) {
    i->second.acknowledged = x.number;
    i->second.unanswered_ms.reset();
  }
}

void subscriber_exchange::send_counts(peer_id to, uint64_t after) {
  constexpr size_t max_bytes = 16 << 10;
  std::string base;
  byte_writer{base}.varint(after);
  std::string counts;
  byte_writer out{counts};
  auto i = by_version_.upper_bound(after);
  for (; i != by_version_.end() && counts.size() < max_bytes; ++i) {
    out.bytes(i->second->first);
    out.varint(static_cast<uint64_t>(i->second->second.count));
  }
  auto last = i == by_version_.end() ? version_ : i->first - 1;
  bus_.send(to, {bus_kind::subscribers, last, base, counts});
}

void subscriber_exchange::forget_empty_groups() {
  auto known = version_;
  for (const auto& [id, x] : peers_)
    known = std::min(known, x.acknowledged.value_or(known));
  for (; !emptied_.empty() && emptied_.front() <= known; emptied_.pop_front())
    if (auto gone = by_version_.extract(emptied_.front()))
      own_.erase(gone.mapped());
}

bool subscriber_exchange::send(uint64_t now_ms) {
  auto has_sent = false;
  for (auto& [id, x] : peers_) {
    if (x.acknowledged.value_or(version_) == version_
        || (x.unanswered_ms && now_ms < x.sent_ms + resend_ms))
      continue;
    has_sent = true;
    // A peer that has fallen far behind starts again, so that it does not keep
    // the empty groups from being forgotten.
    constexpr size_t max_emptied = 1 << 20;
    if (x.unanswered_ms && emptied_.size() > max_emptied) {
      x.acknowledged.reset();
      bus_.send(id, {bus_kind::subscribers, 0, {}, {}});
      continue;
    }
    x.unanswered_ms = x.unanswered_ms.value_or(now_ms);
    x.sent_ms = now_ms;
    send_counts(id, x.acknowledged.value_or(0));
  }
  if (!emptied_.empty())
    forget_empty_groups();
  return has_sent;
}

} // namespace covey::core
