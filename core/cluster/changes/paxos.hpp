// Single-decree Paxos: how the members decide which epoch is the next.
// Source: Lamport, Paxos Made Simple, 2001.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/flow/backoff.hpp"

#include <cstdint>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace covey::core {

/// Identifies one round of one proposer, uniquely even across restarts.
struct ballot {
  uint64_t round = 0;
  uuid member;
  /// Unique to the boot generation of the process, and to the actor within it.
  uint64_t life = 0;

  explicit operator bool() const {
    return round != 0;
  }
};

inline bool operator==(const ballot& x, const ballot& y) {
  return x.round == y.round && x.member == y.member && x.life == y.life;
}
inline bool operator!=(const ballot& x, const ballot& y) {
  return !(x == y);
}
inline bool operator<(const ballot& x, const ballot& y) {
  return std::tie(x.round, x.member, x.life)
         < std::tie(y.round, y.member, y.life);
}

/// DO NOT REORDER: these numbers travel.
enum class paxos_verb : uint8_t {
  // From proposers.
  prepare = 1,
  /// With the value.
  accept = 2,
  // From acceptors.
  /// With the value accepted before, if any.
  promised = 3,
  accepted = 4,
  /// A higher ballot was promised: `other`.
  refused = 5,
  // How survivors begin a generation (generation_claim.hpp).
  /// With the value, an epoch of that generation.
  claim = 6,
  claimed = 7,
  /// The value says why.
  declined = 8,
  /// Asks the claimant for the outcome of its claim.
  unsure = 9,
  /// The claim has ended without a new generation.
  withdrawn = 10,
};

inline bool is_claim(paxos_verb x) {
  return x >= paxos_verb::claim;
}

struct paxos_message {
  paxos_verb verb = paxos_verb::prepare;
  /// The epoch that is being decided.
  epoch_id instance;
  /// Of the proposer's round, also in answers.
  ballot number;
  /// promised: under which `value` was accepted. refused: what was promised.
  /// declined: whom another claim was promised, and, if that one does not
  /// survive, the generation as the round.
  ballot other;
  /// An epoch's bytes.
  std::string value;
};

/// What an acceptor must never forget.
struct acceptor_state {
  epoch_id instance;
  ballot promised;
  ballot accepted;
  std::string value;
};

/// Bytes, format 1 (docs/internals/format/epoch.md).
std::string encode(const acceptor_state& x);
std::optional<acceptor_state> decode_acceptor_state(std::string_view bytes);

/// The vote of one member on one epoch.
class acceptor {
public:
  acceptor() = default;
  /// Continues from `stored` if that belongs to `instance`.
  acceptor(const epoch_id& instance, const acceptor_state& stored);

  struct answer {
    paxos_message message;
    /// `state()` must be on disk before `message` is sent. This holds for an
    /// unchanged state too, because its write may still be in flight.
    bool save = false;
  };
  /// Answers only a prepare or accept of this instance, and only if it does not
  /// abstain. Never call it after data loss, or two values could be chosen.
  std::optional<answer> receive(const paxos_message& in);

  /// Stops voting, since a vote may have been lost. `state()` must be saved.
  void abstain();
  bool abstains() const;

  const acceptor_state& state() const {
    return state_;
  }

private:
  /// Invariant: accepted <= promised, and there is a value exactly if a ballot
  /// was accepted. Only `abstain` lowers the accepted ballot.
  acceptor_state state_;
};

/// A value is chosen once a majority has accepted it under one ballot.
class learner {
public:
  explicit learner(size_t voters = 0) : majority_(voters / 2 + 1) {}

  /// True once a majority has.
  bool accepted_by(const uuid& voter) {
    voters_.insert(voter);
    return voters_.size() >= majority_;
  }

private:
  size_t majority_;
  std::set<uuid> voters_;
};

struct proposer_config {
  /// The timeout of a round.
  uint64_t round_ms = 1000;
  /// The bounds of the backoff between rounds.
  uint64_t retry_min_ms = 50;
  uint64_t retry_max_ms = 2000;
};

/// Gets one epoch decided: its own value, or the one that may have been chosen
/// before.
class proposer {
public:
  /// `self` need not be a voter. Create only one proposer per instance and
  /// `life`, or ballots would repeat. `life` also seeds the jitter.
  proposer(const proposer_config& config, const epoch_id& instance,
           std::vector<uuid> voters, const uuid& self, uint64_t life);

  /// Begins a round, or gives `value` to the current one if that has sent none.
  /// With an empty value, the round only completes an earlier proposal.
  void propose(std::string value, uint64_t now_ms);
  void receive(const uuid& from, const paxos_message& in, uint64_t now_ms);
  void tick(uint64_t now_ms);

  /// What is to be sent to each voter now, if anything.
  std::optional<paxos_message> take();

  /// The value that was chosen.
  const std::optional<std::string>& decided() const {
    return decided_;
  }
  /// Nothing was open and there was no value of its own.
  bool idle() const {
    return phase_ == phase::idle;
  }
  /// A value of its own was sent to be accepted: it may be chosen yet.
  bool offered() const {
    return offered_;
  }
  const epoch_id& instance() const {
    return instance_;
  }

private:
  enum class phase : uint8_t { idle, preparing, accepting, waiting, decided };

  void begin(uint64_t now_ms);
  void promised(const uuid& from, const paxos_message& in, uint64_t now_ms);
  void give_way(uint64_t now_ms);

  proposer_config config_;
  epoch_id instance_;
  std::vector<uuid> voters_;
  ballot number_;
  uint64_t highest_round_ = 0;
  std::string own_;
  phase phase_ = phase::idle;
  /// When the round times out or, while `waiting`, when the next one begins.
  uint64_t until_ms_ = 0;
  std::set<uuid> promises_;
  ballot best_;
  std::string value_;
  bool offered_ = false;
  learner learner_;
  std::optional<std::string> decided_;
  std::optional<paxos_message> out_;
  backoff backoff_;
  std::mt19937_64 random_;
};

} // namespace covey::core
