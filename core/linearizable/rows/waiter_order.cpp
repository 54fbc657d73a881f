#include "covey/core/linearizable/rows/waiter_order.hpp"

#include "covey/core/base/hash.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

waiter_order::line_id waiter_order::line_of(std::string_view key,
                                            std::string_view queue) {
  return hash64(key, hash64(queue));
}

void waiter_order::note_boot(uint32_t member, uint64_t boot) {
  if (std::exchange(boots_[member], boot) != boot)
    remove_member(member);
}

void waiter_order::join(waiter who, std::vector<line_id> lines) {
  for (auto id : lines)
    if (auto i = lines_.find(id); i != lines_.end())
      i->second.called = 0;
  if (who.ticket == 0 || waiters_.count(who) != 0
      || places_ + lines.size() > max_places)
    return;
  // A member retries its waiters in the order of their tickets. Another order
  // here would make them wait for each other.
  auto later = waiters_.upper_bound(who);
  auto arrival = later != waiters_.end() && later->first.member == who.member
                   ? later->second.arrival
                   : ++last_arrival_;
  std::sort(lines.begin(), lines.end());
  lines.erase(std::unique(lines.begin(), lines.end()), lines.end());
  for (auto id : lines)
    lines_[id].places.emplace(arrival, who);
  places_ += lines.size();
  waiters_.emplace(who, entry{arrival, std::move(lines)});
}

void waiter_order::leave(waiter who) {
  auto gone = waiters_.extract(who);
  if (!gone)
    return;
  places_ -= gone.mapped().lines.size();
  for (auto id : gone.mapped().lines) {
    auto& from = lines_.at(id);
    auto place = from.places.find({gone.mapped().arrival, who});
    if (place == from.places.begin()) {
      from.stalled_ms = 0;
      from.called -= from.called > 0 ? 1 : 0;
    }
    from.places.erase(place);
    if (from.places.empty())
      lines_.erase(id);
  }
}

void waiter_order::remove_member(uint32_t member) {
  for (auto i = waiters_.lower_bound({member, 0});
       i != waiters_.end() && i->first.member == member;)
    leave((i++)->first);
}

size_t waiter_order::length(line_id id) const {
  auto i = lines_.find(id);
  return i != lines_.end() ? i->second.places.size() : 0;
}

bool waiter_order::admits(waiter who, line_id id, uint64_t remaining,
                          uint64_t now_ms) {
  auto i = lines_.find(id);
  if (i == lines_.end())
    return true;
  auto& [places, stalled_ms, contested_ms, called] = i->second;
  auto own = waiters_.find(who);
  auto place = own != waiters_.end() ? places.find({own->second.arrival, who})
                                     : places.end();
  if (place == places.begin()
      || (place == places.end() && remaining >= places.size())
      || (contested_ms != 0 && now_ms + 1 >= contested_ms + max_contest_ms)) {
    if (remaining == 0)
      contested_ms = 0;
    return true;
  }
  if (contested_ms == 0)
    contested_ms = now_ms + 1;
  if (stalled_ms == 0)
    stalled_ms = now_ms + 1;
  if (now_ms + 1 < stalled_ms + patience_ms)
    return false;
  remove_member(places.begin()->second.member);
  return admits(who, id, remaining, now_ms);
}

uint64_t waiter_order::call_next(line_id id, uint32_t member,
                                 uint64_t remaining) {
  // So many attempts share one batch.
  constexpr uint64_t max_called = 1000;
  auto i = lines_.find(id);
  if (i == lines_.end() || i->second.called > 0 || remaining == 0)
    return std::min<uint64_t>(remaining, 1);
  auto& called = i->second.called;
  for (const auto& [arrival, who] : i->second.places) {
    if (who.member != member || called == std::min(remaining, max_called))
      break;
    ++called;
  }
  return std::max<uint64_t>(called, 1);
}

} // namespace covey::core
