// The locks of transactions across partitions, and who waits for them.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace covey::core {

/// A key is named by its `row_key::place`. An operation that meets a lock is
/// refused and sent again. It keeps its seniority meanwhile, and reserves the
/// key against the locks of younger operations, so that none starves. The
/// leader keeps this in memory, and rebuilds the locks from its rows.
class key_locks {
public:
  /// A reservation ends this long after the last attempt of its operation.
  static constexpr uint64_t reservation_ms = 250;
  /// Waiting for an older lock reserves no other key, so that a failure blocks
  /// only the keys that it has locked.
  static constexpr uint64_t stuck_ms = 500;
  /// Of the keys that one part of a transaction uses.
  static constexpr size_t max_collected_keys = 20'000;
  static constexpr size_t max_collected_bytes = 4 << 20;
  /// The place that stands for the whole partition.
  static constexpr std::string_view whole{};

  /// While this is false, nothing else needs to be called for an operation.
  bool is_in_use() const {
    return touched_ != nullptr || !holders_.empty() || !waiters_.empty();
  }
  /// `id` is the same for all attempts of the operation. `now_ms` is monotonic.
  void begin_operation(uint64_t id, uint32_t member, bool writes,
                       uint64_t now_ms);
  /// The operation is a step of a transaction that began this long ago.
  void set_age(uint64_t ms) {
    current_.age_ms = ms;
  }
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
  /// Waits until there is no transaction, and keeps new ones out meanwhile.
  bool drain();
  /// False while the partition is locked or drains.
  bool admits_prepare();
  /// Makes the operation obey reservations. False while an older operation with
  /// many keys waits for their locks.
  bool admits_new_locks();

  /// `admits` adds each place to `to`, until this is called with null.
  /// Returns false if the last set has exceeded its limits, and is incomplete.
  bool collect(std::set<std::string>* to);
  /// The keys that the current operation uses will be locked.
  bool is_collecting() const {
    return touched_ != nullptr;
  }
  /// Returns the number of the new holder.
  uint64_t hold(const std::vector<std::string>& places, uint64_t now_ms);
  /// The holder remains, and still delays `drain`.
  void unlock(const std::vector<std::string>& places);
  void remove_holder(uint64_t holder);

  bool is_locked(std::string_view place) const {
    return held_.count(place) != 0;
  }
  /// The least or greatest locked place with `from <= place < to`.
  std::optional<std::string_view>
  find_lock(std::string_view from, std::string_view to, bool greatest) const;
  /// The members that should send their refused operations again.
  std::set<uint32_t> take_woken();

private:
  /// When the operation or its transaction began, and its number. Less is
  /// older.
  using rank = std::pair<int64_t, uint64_t>;

  struct attempt {
    uint64_t id = 0;
    uint32_t member = 0;
    bool writes = false;
    uint64_t age_ms = 0;
    bool takes_locks = false;
  };
  struct waiter {
    rank seniority{};
    uint64_t seen_ms = 0;
    /// Set while it waits for a lock that is stuck.
    std::optional<std::string> stuck_at{};
    std::vector<std::string> places{};
    bool is_served = false;
  };

  /// Notes that the current operation is refused.
  waiter& wait();
  rank seniority() const;
  void reserve(waiter& x, std::string_view place);
  bool is_stuck(uint64_t holder) const;
  bool is_reserved(std::string_view place) const;
  void forget(uint64_t id);

  /// The holder of each place.
  std::map<std::string, uint64_t, std::less<>> held_;
  /// Since when each exists. Holders and waiters share one sequence.
  std::map<uint64_t, uint64_t> holders_;
  uint64_t sequence_ = 0;
  std::unordered_map<uint64_t, waiter> waiters_;
  /// For each place: the IDs of its waiters, by seniority.
  std::map<std::string, std::map<rank, uint64_t>, std::less<>> queues_;
  std::vector<uint64_t> served_;
  std::set<uint32_t> refused_members_;
  std::set<uint32_t> woken_;
  std::set<std::string>* touched_ = nullptr;
  size_t touched_bytes_ = 0;
  attempt current_;
  uint64_t now_ms_ = 0;
  uint64_t drains_until_ms_ = 0;
  uint64_t next_purge_ms_ = 0;
};

} // namespace covey::core
