// The slots that a node still stores but no longer replicates.

#pragma once

#include "covey/core/base/check.hpp"
#include "covey/core/cluster/rebalancing/move_view.hpp"

namespace covey::core {

/// Finds each such slot, hands it off to one replica, and then has it deleted.
class former_slots {
public:
  explicit former_slots(const move_view& cluster) : cluster_(cluster) {}

  /// Must be called for each new epoch. Voids a search that is in flight.
  void restart() {
    slots_.clear();
    offered_.clear();
    removals_.clear();
    searched_ms_ = 0;
  }
  /// True if all shards must now be asked for the slots that they store.
  bool begin_search(uint64_t now_ms, uint64_t interval_ms, size_t shards) {
    if (asked_ > 0
        || (searched_ms_ != 0 && now_ms < searched_ms_ + interval_ms))
      return false;
    searched_ms_ = now_ms;
    asked_ = shards;
    found_.clear();
    return true;
  }
  /// Takes one shard's groups and slots. True if that completes the search.
  bool found(const std::vector<std::pair<uint32_t, uint16_t>>& stored) {
    for (const auto& [group, slot] : stored)
      if (cluster_.rings.count(group) != 0 && !replicates({group, slot}))
        found_.insert({group, slot});
    if (--asked_ > 0 || searched_ms_ == 0)
      return false;
    slots_ = std::exchange(found_, {});
    return true;
  }
  void shard_failed() {
    --asked_;
    searched_ms_ = 0;
  }
  /// Picks a replica for each slot that has not been offered to one.
  slots_by_peer offer() {
    slots_by_peer result;
    for (const auto& x : slots_) {
      auto list = cluster_.replicas_of(x);
      // A full replica will do only if it lacks nothing.
      std::optional<member_index> to;
      for (uint32_t i = 0; i < list.homes; ++i)
        if (contains(list.after, i) && cluster_.may_ask(list[i])
            && (!to || cluster_.liveness->disk_full(*to)))
          to = list[i];
      if (to && offered_.insert(x).second)
        result[{x.group, *to}].push_back(x.slot);
    }
    return result;
  }
  void forget_offers() {
    offered_.clear();
  }
  /// Queues a deletion, unless the slot was found in an earlier epoch.
  void handed_off(const group_slot& what) {
    if (slots_.count(what) != 0)
      removals_.push_back(what);
  }
  /// A slot to delete some records of. Report the outcome to `removed`.
  std::optional<group_slot> next_removal(size_t max_in_flight) {
    if (removing_ >= max_in_flight || removals_.empty())
      return std::nullopt;
    auto what = removals_.front();
    COVEY_CHECK(!replicates(what));
    removals_.pop_front();
    ++removing_;
    return what;
  }
  /// `is_empty` is unset after an error, and the slot is then offered again.
  /// True if the slot is gone.
  bool removed(const group_slot& what, std::optional<bool> is_empty) {
    COVEY_CHECK(removing_ > 0);
    --removing_;
    auto is_gone = is_empty == true && slots_.erase(what) != 0;
    if (is_gone || !is_empty)
      offered_.erase(what);
    else
      handed_off(what);
    return is_gone;
  }
  size_t size() const {
    return slots_.size();
  }

private:
  bool replicates(const group_slot& what) const {
    return cluster_.replicas_of(what).is_home(cluster_.me);
  }

  const move_view& cluster_;
  /// The result of the last search, and that of the search in flight so far.
  std::set<group_slot> slots_, found_;
  size_t asked_ = 0;
  /// 0 if the last search is void.
  uint64_t searched_ms_ = 0;
  std::set<group_slot> offered_;
  /// Invariant: this node replicates none of these slots in the current epoch.
  std::deque<group_slot> removals_;
  /// Invariant: each deletion in flight ends once, even in a later epoch.
  size_t removing_ = 0;
};

} // namespace covey::core
