// Which replicas to ask, until their responses meet a consistency level.

#pragma once

#include "covey/core/leaderless/quorums/consistency.hpp"

#include <cstdint>
#include <utility>

namespace covey::core {

/// Replicas are places in the preference list.
class replica_poll {
public:
  /// `order`: the replicas that may be asked, best first.
  replica_poll(requirement need, const home_order& order)
    : need_(std::move(need)), order_(order) {}

  /// Returns the replicas that must be asked now, and counts them as asked.
  home_set ask();
  /// Returns one more replica, if any is left.
  home_set hedge();
  bool awaits(uint8_t replica) const {
    return contains(asked_ & ~(answered_ | failed_), replica);
  }
  /// The replica need not have been asked.
  void answered(uint8_t replica) {
    asked_ |= only(replica);
    answered_ |= only(replica);
  }
  void failed(uint8_t replica) {
    failed_ |= only(replica);
  }

  bool is_met() const {
    return need_.met(answered_);
  }
  bool is_possible() const {
    return choose() != 0;
  }
  home_set answers() const {
    return answered_;
  }
  const requirement& need() const {
    return need_;
  }

private:
  home_set choose() const;

  requirement need_;
  home_order order_;
  home_set asked_ = 0;
  home_set answered_ = 0;
  home_set failed_ = 0;
};

} // namespace covey::core
