// The operations that a lock has refused, and the keys that they reserve.

#pragma once

#include "covey/core/linearizable/rows/lock_timeouts.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace covey::core {

/// When a refused operation last came, and the longest pause before a try.
struct retry_pace {
  uint64_t seen_ms = 0;
  uint64_t pause_ms = 0;

  void note_try(uint64_t now_ms) {
    pause_ms = std::max(pause_ms, now_ms - seen_ms);
    seen_ms = now_ms;
  }
  /// The next try is not overdue, so the operation's claims still count.
  bool is_expected(uint64_t now_ms, const lock_timeouts& timeouts) const {
    return now_ms < seen_ms + std::min(pause_ms, timeouts.abort_ms())
                      + timeouts.contact_ms();
  }
};

/// Keeps a queue for each reserved place, in the order of seniority.
class lock_waiters {
public:
  /// Further waiters reserve nothing.
  static constexpr size_t max_reserving = 10'000;

  /// When the operation or its transaction began, and its number. Less is
  /// older.
  using rank = std::pair<int64_t, uint64_t>;

  struct waiter {
    rank seniority{};
    retry_pace tries{};
    /// From this time on, only the places in `met` are reserved.
    uint64_t reserves_all_until_ms = 0;
    /// Set while it waits for a lock that is stuck.
    std::optional<std::string> stuck_at{};
    /// All places in whose queues it stands.
    std::vector<std::string> places{};
    /// The few places that have refused it.
    std::set<std::string, std::less<>> met{};
    bool is_served = false;
    /// From this time on, it takes no lock.
    uint64_t too_late_ms = UINT64_MAX;
  };

  /// By the ID of the operation.
  const std::unordered_map<uint64_t, waiter>& all() const {
    return waiters_;
  }
  /// Returns the waiter, and whether it is new. Otherwise `x` is ignored.
  std::pair<waiter&, bool> add(uint64_t id, const waiter& x) {
    auto [i, is_new] = waiters_.try_emplace(id, x);
    return {i->second, is_new};
  }
  /// Returns false if the operation was not waiting.
  bool mark_served(uint64_t id) {
    auto own = waiters_.find(id);
    if (own == waiters_.end())
      return false;
    own->second.is_served = true;
    return true;
  }
  /// Returns false if there are too many waiters.
  bool enqueue(uint64_t id, std::string_view place) {
    if (waiters_.size() > max_reserving)
      return false;
    auto& x = waiters_.at(id);
    if (queues_[std::string{place}].emplace(x.seniority, id).second)
      x.places.emplace_back(place);
    return true;
  }
  void forget(uint64_t id) {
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
  /// Whether a waiter that is older than `own` keeps `place` free.
  bool is_reserved(std::string_view place, rank own, uint64_t now_ms,
                   const lock_timeouts& timeouts) const {
    auto queue = queues_.find(place);
    if (queue == queues_.end())
      return false;
    for (auto i = queue->second.begin();
         i != queue->second.end() && i->first < own; ++i)
      if (const auto& x = waiters_.at(i->second);
          !x.is_served
          && x.tries.is_expected(now_ms, timeouts)
          // A key must not stay free for a waiter whose next try is too late.
          && x.tries.seen_ms + x.tries.pause_ms < x.too_late_ms
          && now_ms < x.too_late_ms
          && (now_ms < x.reserves_all_until_ms || x.met.count(place) != 0)
          && (!x.stuck_at || *x.stuck_at == place))
        return true;
    return false;
  }

private:
  std::unordered_map<uint64_t, waiter> waiters_;
  /// For each place: the IDs of its waiters, by seniority.
  std::map<std::string, std::map<rank, uint64_t>, std::less<>> queues_;
};

} // namespace covey::core
