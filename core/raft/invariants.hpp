// What must hold between any two outputs of a Raft replica.

#pragma once

#include "covey/core/raft/group_state.hpp"

namespace covey::core::raft {

/// These invariants concern one replica alone, and no message can break them,
/// not even one from a peer that has forgotten its votes or its log. A
/// violation is therefore a bug in this process.
class invariants {
public:
  /// Starts from the state on disk.
  invariants(uint64_t term, voter_id vote) : term_(term), vote_(vote) {}

  /// Returns the invariant that does not hold since the last call, or null.
  const char* violation(const group_state& group, voter_id vote, bool leads);
  /// The replica has discarded its copy, so its log starts again.
  void forget_log() {
    commit_ = commit_term_ = applied_ = 0;
  }

private:
  const char* check_vote(const group_state& group, voter_id vote,
                         bool leads) const;
  const char* check_log(const group_state& group) const;

  uint64_t term_;
  voter_id vote_;
  uint64_t commit_ = 0;
  uint64_t commit_term_ = 0;
  uint64_t applied_ = 0;
  /// The last index if the replica was leading; otherwise 0.
  uint64_t led_until_ = 0;
};

} // namespace covey::core::raft
