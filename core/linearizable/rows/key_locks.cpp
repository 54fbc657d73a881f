#include "covey/core/linearizable/rows/key_locks.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

/// Further waiters reserve nothing.
constexpr size_t max_reserving_waiters = 10'000;
/// An operation that meets more locks than this might never find all its keys
/// free, so it reserves the whole partition against new locks. A read with more
/// keys than this first reserves all of them.
constexpr size_t max_reserved_places = 3;

} // namespace

void key_locks::retry_pace::note_try(uint64_t now_ms) {
  pause_ms = std::max(pause_ms, now_ms - seen_ms);
  seen_ms = now_ms;
}

bool key_locks::retry_pace::is_expected(uint64_t now_ms,
                                        const lock_timeouts& timeouts) const {
  return now_ms < seen_ms + std::min(pause_ms, timeouts.abort_ms())
                    + timeouts.contact_ms();
}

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
  for (const auto& [other, x] : waiters_)
    if (other != id && x.tries.seen_ms + memory_ms <= now_ms)
      served_.push_back(other);
}

void key_locks::end_operation() {
  current_.takes_locks = false;
  if (auto own = waiters_.find(current_.id); own != waiters_.end()) {
    own->second.is_served = true;
    served_.push_back(current_.id);
  }
}

void key_locks::end_batch() {
  if (served_.empty())
    return;
  for (auto id : std::exchange(served_, {}))
    forget(id);
  woken_.merge(std::exchange(refused_members_, {}));
}

void key_locks::forget(uint64_t id) {
  auto gone = waiters_.extract(id);
  if (!gone)
    return;
  for (const auto& place : gone.mapped().places) {
    auto queue = queues_.find(place);
    queue->second.erase(gone.mapped().seniority);
    if (queue->second.empty())
      queues_.erase(queue);
  }
}

key_locks::rank key_locks::seniority() const {
  auto own = waiters_.find(current_.id);
  return own != waiters_.end()
           ? own->second.seniority
           : rank{static_cast<int64_t>(now_ms_ - current_.age_ms),
                  sequence_ + 1};
}

key_locks::waiter& key_locks::wait() {
  refused_members_.insert(current_.member);
  auto [i, is_new] = waiters_.try_emplace(
    current_.id,
    waiter{seniority(), {now_ms_}, now_ms_ + timeouts_.stuck_ms()});
  auto& x = i->second;
  if (is_new && current_.max_wait_ms)
    x.too_late_ms
      = now_ms_ + std::min(*current_.max_wait_ms, UINT64_MAX - now_ms_);
  sequence_ = std::max(sequence_, x.seniority.second);
  x.tries.note_try(now_ms_);
  return x;
}

bool key_locks::begin_step(uint64_t age_ms,
                           std::optional<uint64_t> max_wait_ms) {
  current_.age_ms = age_ms;
  current_.max_wait_ms = max_wait_ms;
  auto own = waiters_.find(current_.id);
  return !max_wait_ms || own == waiters_.end()
         || now_ms_ < own->second.too_late_ms;
}

bool key_locks::should_reserve_all(size_t keys) const {
  // The more operations wait, the fewer keys each may add to the queues.
  return keys > max_reserved_places
         && keys * waiters_.size() <= max_reserving_waiters;
}

void key_locks::reserve(std::string_view place) {
  enqueue(wait(), place);
}

bool key_locks::enqueue(waiter& x, std::string_view place) {
  if (waiters_.size() > max_reserving_waiters)
    return false;
  if (queues_[std::string{place}].emplace(x.seniority, current_.id).second)
    x.places.emplace_back(place);
  return true;
}

bool key_locks::is_stuck(uint64_t holder) const {
  return holders_.at(holder).renewed_ms + timeouts_.stuck_ms() <= now_ms_;
}

bool key_locks::is_reserved(std::string_view place) const {
  auto queue = queues_.find(place);
  if (queue == queues_.end())
    return false;
  auto own = seniority();
  for (auto i = queue->second.begin();
       i != queue->second.end() && i->first < own; ++i)
    if (const auto& x = waiters_.at(i->second);
        !x.is_served
        && x.tries.is_expected(now_ms_, timeouts_)
        // A key must not stay free for a waiter whose next try comes too late.
        && x.tries.seen_ms + x.tries.pause_ms < x.too_late_ms
        && now_ms_ < x.too_late_ms
        && (now_ms_ < x.reserves_all_until_ms || x.met.count(place) != 0)
        && (!x.stuck_at || *x.stuck_at == place))
      return true;
  return false;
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
  if (lock == held_.end() && !(current_.takes_locks && is_reserved(place)))
    return true;
  auto& x = wait();
  x.stuck_at.reset();
  current_.has_met_stuck_holder = lock != held_.end() && is_stuck(lock->second);
  if (current_.has_met_stuck_holder)
    x.stuck_at = place;
  if (x.met.count(place) == 0 && x.met.size() >= max_reserved_places)
    place = whole;
  if (enqueue(x, place))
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
  if (!is_locked(whole))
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
                         uint64_t now_ms) {
  holders_.emplace(++sequence_, holder_times{now_ms, now_ms});
  for (const auto& place : places) {
    auto is_new = held_.emplace(place, sequence_).second;
    COVEY_CHECK(is_new);
  }
  return sequence_;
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
