// Decides which blocked clients of a node retry when a key changes.

#pragma once

#include "covey/core/linearizable/rows/operation_events.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

namespace covey::core {

/// A waiter is either attempting its command or blocked. Of the waiters in one
/// queue of a key only the oldest is woken. When it leaves, it wakes as many as
/// the leader can serve, or else the next one. A wake that overtakes the reply
/// of an attempt is not lost.
class wait_queues {
public:
  /// Older waiters have lower IDs.
  using waiter_id = uint64_t;
  /// Waiters that have begun an attempt, which the caller must send.
  using attempts = std::vector<waiter_id>;

  /// Before the first attempt. `keys` includes all that it may block on.
  void add(waiter_id id, std::vector<std::string> keys);
  /// An attempt has found nothing. Returns true if another begins at once.
  /// All waiters of the queue with the empty name are woken together.
  bool block(waiter_id id, std::vector<std::string> keys, std::string queue);
  /// `served` is from the reply to its last attempt.
  attempts remove(waiter_id id, const std::optional<served_queue>& served = {});
  attempts wake(const std::string& key);
  attempts wake_all();

  bool is_attempting(waiter_id id) const {
    return waiters_.at(id).is_attempting;
  }

private:
  struct waiter {
    std::vector<std::string> keys;
    std::string queue;
    bool is_attempting = true;
    bool was_woken = false;
  };

  void link(waiter_id id);
  void unlink(waiter_id id);
  /// `count` does not apply to the queue with the empty name.
  void wake_queue(const std::string& name, const std::set<waiter_id>& queue,
                  attempts& out, uint64_t count = 1);

  std::unordered_map<waiter_id, waiter> waiters_;
  /// By key and then by name. None is empty.
  std::unordered_map<std::string, std::map<std::string, std::set<waiter_id>>>
    queues_;
};

} // namespace covey::core
