// The followers that a leader sends to at once, because a quorum needs them.

#pragma once

#include "covey/core/raft/configuration.hpp"

namespace covey::core::raft {

/// Chooses the first followers that acknowledge a number, which is a log index
/// or a read round. The choice affects only when messages leave, so any choice
/// is safe.
class bare_majority {
public:
  /// True for every replica until some are chosen, and once those are late.
  bool includes(voter_id id) const {
    return state_ != state::chosen || contains(followers_, id);
  }
  /// Chooses again, by the acknowledgements of the numbers after `newest`.
  void race(uint64_t newest) {
    state_ = state::racing;
    goal_ = newest + 1;
    followers_.clear();
  }
  void on_reply(voter_id from, uint64_t number, voter_id leader,
                const configuration& config) {
    if (state_ != state::racing || number < goal_ || !config.has_voter(from)
        || contains(followers_, from))
      return;
    followers_.push_back(from);
    if (config.has_quorum([&](voter_id id) {
          return id == leader || contains(followers_, id);
        })) {
      state_ = state::chosen;
      goal_ = 0;
    }
  }
  /// The leader and the chosen followers are late, until the next race, if they
  /// have not reached the `newest` number of the previous call.
  template <class F>
  void check(uint64_t newest, voter_id leader, F number_of) {
    if (state_ != state::chosen)
      return;
    auto is_late = [&](voter_id id) {
      return number_of(id) < goal_;
    };
    if (is_late(leader)
        || std::any_of(followers_.begin(), followers_.end(), is_late))
      state_ = state::late;
    goal_ = newest;
  }

private:
  enum class state : uint8_t { racing, chosen, late };

  state state_ = state::racing;
  uint64_t goal_ = 1;
  /// Voters of the configuration, which must not change without a race.
  std::vector<voter_id> followers_;
};

} // namespace covey::core::raft
