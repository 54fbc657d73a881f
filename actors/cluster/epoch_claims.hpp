// This node's part in starting a new generation among the surviving members.

#pragma once

#include "covey/actors/cluster/epoch_rounds.hpp"

#include <caf/typed_response_promise.hpp>

namespace covey {

using epoch_promise = caf::typed_response_promise<epoch_outcome>;

epoch_outcome epoch_success(epoch_ptr before, epoch_ptr made);

/// Runs both sides of core/cluster/changes/generation_claim.hpp.
class epoch_claims {
public:
  epoch_claims(const keeper_context& cx, epoch_store& store, epoch_peers& peers,
               const epoch_rounds& rounds)
    : cx_(cx), store_(store), peers_(peers), rounds_(rounds) {}

  /// Claims the next generation, or `min_generation` if that is higher.
  void begin(epoch_proposal what, epoch_promise done,
             uint64_t min_generation = 0);
  bool is_claiming() const {
    return attempt_.has_value();
  }
  void receive(core::member_index from, const core::paxos_message& in);
  /// Ends the attempt, which has either succeeded or been overtaken.
  void on_adopted();
  void tick();

private:
  struct attempt {
    core::claimant claimant;
    epoch_proposal what;
    epoch_promise done;
    epoch_ptr before;
    uint64_t resend_ms = 0;
  };

  /// An error text, or an empty string if all survivors can vote.
  std::string check_survivors(const core::epoch& made) const;
  void send(core::member_index to, const core::paxos_message& what);
  void send_claims();
  void on_claim(core::member_index from, const core::paxos_message& in);
  void on_inquiry(core::member_index from, const core::paxos_message& in);
  void on_response(core::member_index from, const core::paxos_message& in);
  void abort_attempt(errc code, std::string text);

  const keeper_context& cx_;
  epoch_store& store_;
  epoch_peers& peers_;
  const epoch_rounds& rounds_;
  std::optional<attempt> attempt_;
  uint64_t attempts_ = 0;
  /// When to ask the claimant about the claim that this node has promised.
  uint64_t next_inquiry_ms_ = 0;
  bool has_logged_wait_ = false;
};

} // namespace covey
