#include "covey/core/linearizable/rows/key_locks.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

/// An operation that meets more locks than this might never find all its keys
/// free, so it reserves the whole partition against new locks. A read with more
/// keys than this first reserves all of them.
constexpr size_t max_reserved_places = 3;

} // namespace

void key_locks::begin_operation(uint64_t id, uint32_t member, bool writes,
                                uint64_t now_ms) {
  current_ = {id, member, writes};
  now_ms_ = now_ms;
  if (now_ms < next_purge_ms_)
    return;
  auto memory_ms = timeouts_.lost_ms();
  next_purge_ms_ = now_ms + memory_ms / 4;
  if (drain_ && drain_->seen_ms + memory_ms <= now_ms)
    drain_.reset();
  for (const auto& [other, x] : waiters_.all())
    if (other != id && x.tries.seen_ms + memory_ms <= now_ms)
      served_.push_back(other);
}

void key_locks::end_operation() {
  current_.takes_locks = false;
  current_.holder = 0;
  if (waiters_.mark_served(current_.id))
    served_.push_back(current_.id);
}

void key_locks::end_batch() {
  if (served_.empty())
    return;
  for (auto id : std::exchange(served_, {}))
    waiters_.forget(id);
  woken_.merge(std::exchange(refused_members_, {}));
}

lock_waiters::rank key_locks::seniority() const {
  auto own = waiters_.all().find(current_.id);
  return own != waiters_.all().end()
           ? own->second.seniority
           : lock_waiters::rank{static_cast<int64_t>(now_ms_ - current_.age_ms),
                                sequence_ + 1};
}

lock_waiters::waiter& key_locks::wait() {
  refused_members_.insert(current_.member);
  auto [x, is_new] = waiters_.add(
    current_.id, {seniority(), {now_ms_}, now_ms_ + timeouts_.stuck_ms()});
  if (is_new && current_.max_wait_ms)
    x.too_late_ms
      = now_ms_ + std::min(*current_.max_wait_ms, UINT64_MAX - now_ms_);
  sequence_ = std::max(sequence_, x.seniority.second);
  x.tries.note_try(now_ms_);
  return x;
}

key_locks::step_try key_locks::begin_step(uint64_t age_ms,
                                          std::optional<uint64_t> max_wait_ms,
                                          uint64_t holder) {
  current_.holder = holder;
  current_.age_ms = age_ms;
  current_.max_wait_ms = max_wait_ms;
  auto own = waiters_.all().find(current_.id);
  if (own == waiters_.all().end())
    return step_try::first;
  return !max_wait_ms || now_ms_ < own->second.too_late_ms ? step_try::repeated
                                                           : step_try::too_late;
}

bool key_locks::should_reserve_all(size_t keys) const {
  // The more operations wait, the fewer keys each may add to the queues.
  return keys > max_reserved_places
         && keys * waiters_.all().size() <= lock_waiters::max_reserving;
}

void key_locks::reserve(std::string_view place) {
  wait();
  waiters_.enqueue(current_.id, place);
}

bool key_locks::is_stuck(uint64_t holder) const {
  return holders_.at(holder).renewed_ms + timeouts_.stuck_ms() <= now_ms_;
}

bool key_locks::is_reserved(std::string_view place) const {
  return waiters_.is_reserved(place, seniority(), now_ms_, timeouts_);
}

bool key_locks::collect(std::set<std::string>* to) {
  touched_ = to;
  return std::exchange(touched_bytes_, 0) <= max_collected_bytes;
}

bool key_locks::admits(std::string_view place) {
  if (touched_ != nullptr && touched_bytes_ <= max_collected_bytes
      && touched_->emplace(place).second)
    touched_bytes_ += touched_->size() > max_collected_keys
                        ? max_collected_bytes
                        : place.size();
  // A backup needs only that nothing changes.
  if (current_.writes && !admits_any())
    return false;
  auto lock = held_.find(place);
  if (lock == held_.end() ? !(current_.takes_locks && is_reserved(place))
                          : lock->second == current_.holder)
    return true;
  auto& x = wait();
  x.stuck_at.reset();
  current_.has_met_stuck_holder = lock != held_.end() && is_stuck(lock->second);
  if (current_.has_met_stuck_holder)
    x.stuck_at = place;
  if (x.met.count(place) == 0 && x.met.size() >= max_reserved_places)
    place = whole;
  if (waiters_.enqueue(current_.id, place))
    x.met.emplace(place);
  return false;
}

bool key_locks::admits_new_locks() {
  current_.takes_locks = true;
  if (!is_reserved(whole))
    return true;
  wait();
  return false;
}

bool key_locks::admits_any() {
  if (auto lock = held_.find(whole);
      lock == held_.end() || lock->second == current_.holder)
    return true;
  wait();
  return false;
}

bool key_locks::admits_count() {
  if (holders_.empty())
    return true;
  if (seniority().second < holders_.begin()->first)
    return true;
  wait();
  return false;
}

bool key_locks::drain(drained what) {
  auto is_drained = what == drained::locks ? held_.empty() : holders_.empty();
  current_.has_met_stuck_holder
    = !is_drained && is_stuck(holders_.begin()->first);
  if (is_drained || current_.has_met_stuck_holder)
    drain_.reset();
  else if (drain_)
    drain_->note_try(now_ms_);
  else
    drain_ = retry_pace{now_ms_};
  if (!is_drained)
    wait();
  return is_drained;
}

bool key_locks::admits_prepare() {
  if (!drain_ || !drain_->is_expected(now_ms_, timeouts_))
    return admits_any();
  wait();
  return false;
}

uint64_t key_locks::hold(const std::vector<std::string>& places,
                         uint64_t now_ms, uint64_t holder) {
  if (holder == 0)
    holders_.emplace(holder = ++sequence_, holder_times{now_ms, now_ms});
  for (const auto& place : places) {
    auto is_new = held_.emplace(place, holder).second;
    COVEY_CHECK(is_new);
  }
  return holder;
}

void key_locks::renew(uint64_t holder, uint64_t now_ms) {
  holders_.at(holder).renewed_ms = now_ms;
}

void key_locks::unlock(const std::vector<std::string>& places) {
  for (const auto& place : places)
    held_.erase(place);
  woken_.merge(std::exchange(refused_members_, {}));
}

void key_locks::remove_holder(uint64_t holder) {
  holders_.erase(holder);
}

std::optional<std::string_view> key_locks::find_lock(std::string_view from,
                                                     std::string_view to,
                                                     bool greatest) const {
  auto first = held_.lower_bound(from);
  if (first == held_.end() || first->first >= to)
    return std::nullopt;
  return (greatest ? std::prev(held_.lower_bound(to)) : first)->first;
}

std::set<uint32_t> key_locks::take_woken() {
  return std::exchange(woken_, {});
}

} // namespace covey::core
