// Which of the slots that a node gains are verified, and recorded on disk.

#pragma once

#include "covey/core/base/check.hpp"
#include "covey/core/cluster/rebalancing/move_record.hpp"

#include <algorithm>

namespace covey::core {

class verified_slots {
public:
  /// Adds a slot, which is done if the sorted `recorded` slots include it.
  /// True if it must still be copied.
  bool add(const group_slot& what, const std::vector<group_slot>& recorded) {
    if (!std::binary_search(recorded.begin(), recorded.end(), what))
      return pending_.insert(what).second;
    done_.push_back(what);
    ++saved_;
    return false;
  }
  void finish(const group_slot& what) {
    COVEY_CHECK(pending_.count(what) != 0);
    pending_.erase(what);
    done_.push_back(what);
  }
  /// The record to write now, if any. The last slot does not wait for `is_due`.
  std::optional<move_record> begin_save(epoch_id since, bool is_due) {
    if (saving_ != 0 || saved_ == done() || (!is_due && !pending_.empty()))
      return std::nullopt;
    saving_ = done();
    std::sort(done_.begin(), done_.end());
    return move_record{since, done_};
  }
  void end_save(bool written) {
    COVEY_CHECK(saved_ < saving_);
    saved_ = written ? saving_ : saved_;
    saving_ = 0;
  }
  size_t done() const {
    return done_.size();
  }
  /// Whether the node may report that it has copied all slots.
  bool is_complete() const {
    return pending_.empty() && saved_ == done();
  }

private:
  /// Invariant: a slot becomes done once, and only if it was pending.
  std::set<group_slot> pending_;
  std::vector<group_slot> done_;
  /// The number of slots on disk, and in the write in flight (0: none).
  /// Invariant: only that write raises saved_, so saved_ < saving_ at its end.
  size_t saved_ = 0;
  size_t saving_ = 0;
};

} // namespace covey::core
