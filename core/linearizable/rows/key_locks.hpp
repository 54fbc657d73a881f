// The locks of transactions across partitions, and who waits for them.

#pragma once

#include "covey/core/linearizable/rows/lock_timeouts.hpp"
#include "covey/core/linearizable/rows/lock_waiters.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// A key is named by its `row_key::place`. An operation that meets a lock is
/// refused and sent again. It keeps its seniority meanwhile, and reserves the
/// key against the locks of younger operations, so that none starves. The
/// leader keeps this in memory, and rebuilds the locks from its rows. Waiting
/// for a stuck lock reserves no other key, so that a failure blocks only the
/// keys that it has locked.
class key_locks {
public:
  /// Of the keys that one part of a transaction uses.
  static constexpr size_t max_collected_keys = 20'000;
  static constexpr size_t max_collected_bytes = 4 << 20;
  /// The place that stands for the whole partition.
  static constexpr std::string_view whole{};

  /// The record of a commit is a holder without locks.
  enum class drained : uint8_t { holders, locks };

  enum class step_try : uint8_t { first, repeated, too_late };

  /// While this is false, nothing else needs to be called for an operation.
  bool is_in_use() const {
    return touched_ != nullptr || !holders_.empty() || !waiters_.all().empty()
           || drain_.has_value();
  }
  /// Steps and chores set these from the measured round trip.
  lock_timeouts& timeouts() {
    return timeouts_;
  }
  /// `id` is the same for all attempts of the operation. `now_ms` is monotonic.
  void begin_operation(uint64_t id, uint32_t member, bool writes,
                       uint64_t now_ms);
  /// The operation is a step of a transaction that began `age_ms` ago. It is
  /// too late if it has waited for longer than `max_wait_ms` since its first
  /// try, so that a lock is of no use to it. The locks of `holder`, if it is
  /// not 0, do not refuse the step.
  step_try begin_step(uint64_t age_ms, std::optional<uint64_t> max_wait_ms = {},
                      uint64_t holder = 0);
  /// The operation was not refused for a lock.
  void end_operation();
  /// Equal operations in one batch share their seniority until this is called.
  void end_batch();

  // Each returns false if the current operation must be sent again.
  bool admits(std::string_view place);
  /// For an operation that only must not run while the partition is locked.
  bool admits_any();
  /// Waits for the transactions that had prepared when the operation came.
  bool admits_count();
  /// Waits until `what` is gone, and keeps new transactions out meanwhile.
  bool drain(drained what = drained::holders);
  /// False while the partition is locked or drains.
  bool admits_prepare();
  /// Makes the operation obey reservations. False while an older operation with
  /// many keys waits for their locks.
  bool admits_new_locks();
  /// Whether a read that was just refused should `reserve` all its keys,
  /// because it would otherwise wait for one lock after another.
  bool should_reserve_all(size_t keys) const;
  /// For an operation that was just refused, whether or not `place` is locked.
  /// This ends by itself, because a failure elsewhere may prolong the wait.
  void reserve(std::string_view place);
  /// The current operation was refused because of a stuck holder.
  bool has_met_stuck_holder() const {
    return current_.has_met_stuck_holder;
  }

  /// `admits` adds each place to `to`, until this is called with null.
  /// Returns false if the last set has exceeded its limits, and is incomplete.
  bool collect(std::set<std::string>* to);
  /// The keys that the current operation uses will be locked.
  bool is_collecting() const {
    return touched_ != nullptr;
  }
  /// Gives the places to `holder`, or to a new holder if that is 0. Returns the
  /// holder's number.
  uint64_t hold(const std::vector<std::string>& places, uint64_t now_ms,
                uint64_t holder = 0);
  /// The holder's driver is alive, so the holder is not stuck.
  void renew(uint64_t holder, uint64_t now_ms);
  /// The holder remains, and still delays `drain`.
  void unlock(const std::vector<std::string>& places);
  void remove_holder(uint64_t holder);

  bool is_locked(std::string_view place) const {
    return held_.count(place) != 0;
  }
  size_t locked_places() const {
    return held_.size();
  }
  /// The age of the oldest holder; 0 if there is none.
  uint64_t oldest_ms(uint64_t now_ms) const {
    return holders_.empty() ? 0 : now_ms - holders_.begin()->second.since_ms;
  }
  /// The least or greatest locked place with `from <= place < to`.
  std::optional<std::string_view>
  find_lock(std::string_view from, std::string_view to, bool greatest) const;
  /// The members that should send their refused operations again.
  std::set<uint32_t> take_woken();

private:
  struct attempt {
    uint64_t id = 0;
    uint32_t member = 0;
    bool writes = false;
    uint64_t age_ms = 0;
    bool takes_locks = false;
    bool has_met_stuck_holder = false;
    std::optional<uint64_t> max_wait_ms{};
    uint64_t holder = 0;
  };
  struct holder_times {
    uint64_t since_ms = 0;
    uint64_t renewed_ms = 0;
  };

  /// Notes that the current operation is refused.
  lock_waiters::waiter& wait();
  lock_waiters::rank seniority() const;
  bool is_stuck(uint64_t holder) const;
  bool is_reserved(std::string_view place) const;

  /// The holder of each place.
  std::map<std::string, uint64_t, std::less<>> held_;
  /// Holders and waiters share one sequence.
  std::map<uint64_t, holder_times> holders_;
  uint64_t sequence_ = 0;
  lock_waiters waiters_;
  std::vector<uint64_t> served_;
  std::set<uint32_t> refused_members_;
  std::set<uint32_t> woken_;
  std::set<std::string>* touched_ = nullptr;
  size_t touched_bytes_ = 0;
  attempt current_;
  uint64_t now_ms_ = 0;
  lock_timeouts timeouts_;
  /// Set while an operation waits for a drain that can succeed.
  std::optional<retry_pace> drain_;
  uint64_t next_purge_ms_ = 0;
};

} // namespace covey::core
