// This node's part in choosing the next epoch with Paxos.

#pragma once

#include "covey/actors/cluster/epoch_peers.hpp"

namespace covey {

/// Runs the acceptor and the proposer, and commits the chosen epoch.
class epoch_rounds {
public:
  epoch_rounds(const keeper_context& cx, epoch_store& store, epoch_peers& peers)
    : cx_(cx), store_(store), peers_(peers) {}

  /// Begins the Paxos instance after the newest epoch. Call it before anything
  /// else, and whenever that epoch has changed.
  void start(const core::acceptor_state& stored_vote = {});
  bool may_vote() const;
  std::vector<core::uuid> voters() const;
  size_t reachable_voters() const;
  void receive(core::member_index from, const core::paxos_message& in);
  /// Sends the proposer's messages, and commits its decision.
  void flush();
  /// Abstains if the disk may have lost a vote. Returns true if the disk is
  /// trusted again, and the node needs a new epoch to regain its vote.
  bool review_vote();
  void tick();

  /// Creates the proposer if there is none.
  core::proposer& proposer();
  /// Null until `proposer` has been called in this instance.
  core::proposer* find_proposer() {
    return proposer_ ? &*proposer_ : nullptr;
  }

private:
  void vote(core::member_index from, const core::paxos_message& in);
  /// Must follow each change of the acceptor, before the vote is saved or sent.
  void publish_vote() const;
  void send(core::member_index to, const core::paxos_message& what);
  void send_to_voters(const core::paxos_message& what);
  /// Commits the chosen epoch, or relays it to the members that remain if they
  /// could not complete the round alone.
  void learn_chosen();

  const keeper_context& cx_;
  epoch_store& store_;
  epoch_peers& peers_;
  /// Invariant: the instance of these two is the one after the newest epoch.
  core::acceptor acceptor_;
  /// It lasts for the whole instance, so that no ballot is used twice.
  std::optional<core::proposer> proposer_;
  /// The last value in a promise that was found valid.
  std::string promised_value_;
  /// It arrived while this node was still saving the previous epoch. Without an
  /// answer, the second of two quick changes would wait for a timeout.
  std::optional<std::pair<core::member_index, core::paxos_message>>
    early_prepare_;
  uint64_t next_relay_ms_ = 0;
  uint64_t trusted_since_ms_ = 0;
  /// 0 while no value is accepted here.
  uint64_t accepted_since_ms_ = 0;
};

} // namespace covey
