// A simulated member's part in deciding and spreading epochs.

#pragma once

#include "covey/bench/members/link_table.hpp"
#include "covey/core/cluster/changes/epoch_change.hpp"

#include <deque>
#include <optional>

namespace covey::bench {

/// Stands in for the epoch_keeper actor, with its acceptor, its proposer and
/// its rules for spreading an epoch. Disk writes take no time.
class epoch_voter {
public:
  epoch_voter(epoch_catalog& catalog, link_table& links,
              core::member_index self);

  const decided_epoch& newest() const {
    return *newest_;
  }
  /// Retried until it is decided, or until a later epoch makes it invalid.
  void propose(core::epoch_change change);
  bool is_proposing() const {
    return !changes_.empty();
  }

  void tick(uint64_t now_ms);
  void connected(core::member_index m);
  void receive(core::member_index from, const core::paxos_message& in,
               uint64_t now_ms);
  void receive(core::member_index from, const epoch_notice& in);

private:
  core::epoch_id next_id() const;
  void adopt(const decided_epoch& next);
  void start_proposal(uint64_t now_ms);
  /// Sends what the proposer has to say, and adopts what it has decided.
  void drive_proposer(uint64_t now_ms);

  epoch_catalog& catalog_;
  link_table& links_;
  core::member_index self_;
  const decided_epoch* newest_;
  core::acceptor acceptor_;
  std::optional<core::proposer> proposer_;
  std::deque<core::epoch_change> changes_;
  /// The epoch that the first change makes.
  std::string proposed_;
  uint64_t next_notice_ms_ = 0;
  size_t last_notified_ = 0;
};

} // namespace covey::bench
