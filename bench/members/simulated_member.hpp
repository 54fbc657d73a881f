// One member without data: its links, its gossip and its vote on epochs.

#pragma once

#include "covey/bench/members/epoch_voter.hpp"
#include "covey/core/cluster/changes/join_gatherer.hpp"
#include "covey/core/cluster/gossip/membership.hpp"

namespace covey::bench {

class simulated_member {
public:
  static constexpr uint64_t tick_ms = 50;

  /// Starts with the newest epoch, which lists it at index `self`.
  simulated_member(network& net, epoch_catalog& catalog,
                   core::member_index self, uint64_t seed);

  void tick();
  void receive(const frame& in);

  const core::membership& membership() const {
    return membership_;
  }
  link_table& links() {
    return links_;
  }
  epoch_voter& voter() {
    return voter_;
  }

private:
  /// The default of moves.join-window-ms.
  static constexpr uint64_t join_window_ms = 3'000;

  void receive_payload(const frame& in);
  /// Applies the voter's newest epoch to the gossip state.
  void follow_epoch();
  /// As the slot mover: the first voter that is up proposes to start a join,
  /// and to end it.
  void advance_join();

  network& net_;
  core::member_index self_;
  link_table links_;
  epoch_voter voter_;
  core::membership membership_;
  const decided_epoch* adopted_ = nullptr;
  core::own_state own_;
  core::join_gatherer joins_{join_window_ms};
  uint64_t next_check_ms_ = 0;
};

} // namespace covey::bench
