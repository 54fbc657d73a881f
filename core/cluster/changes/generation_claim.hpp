// How survivors begin the next generation: all of them, or none.

#pragma once

#include "covey/core/cluster/changes/paxos.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

namespace covey::core {

/// What one member has promised to a claimant: to go on in no generation before
/// the claimed one. It stays so until the claimant says what became of it, or
/// until the member goes by an epoch of that generation or a later one.
///
/// The claimant alone decides, once all survivors have promised, by having the
/// epoch on its disk. A member promises each generation to one epoch, so that
/// two claims that share a survivor are never both decided as one epoch; of two
/// generations the later counts. (Two-phase commit: Gray 1978.)
class generation_claim {
public:
  generation_claim() = default;
  /// Goes on with what the disk remembers.
  explicit generation_claim(acceptor_state stored) : held_(std::move(stored)) {}

  struct answer {
    paxos_message message;
    /// `state()` must be on disk before `message` is sent.
    bool save = false;
  };
  /// Answers a claim of `wanted`, which `in` carries, for a member that goes by
  /// `newest`. `reaches` tells of whom it hears.
  answer receive(const paxos_message& in, const epoch& wanted,
                 const epoch& newest,
                 const std::function<bool(member_index)>& reaches);
  /// The claim is over, and its epoch was not decided. True if it was held:
  /// that is to be saved.
  bool withdraw(const ballot& number);

  /// Whether the member has left the generation of `x`.
  bool bars(const epoch_id& x) const {
    return held_.promised && x.generation < held_.instance.generation;
  }
  const acceptor_state& state() const {
    return held_;
  }

private:
  acceptor_state held_;
};

/// One attempt to begin a generation.
class claimant {
public:
  /// `made`: by force_generation. No two attempts share `number`.
  claimant(epoch made, const ballot& number);

  /// For all survivors, the claimant among them, until they have answered: who
  /// has promised another one of them may be free again soon.
  const paxos_message& claim() const {
    return claim_;
  }
  /// Who has not promised yet.
  const std::set<uuid>& open() const {
    return open_;
  }
  void receive(const uuid& from, const paxos_message& in);
  /// All have promised: the epoch is decided once it is on disk here.
  bool granted() const {
    return open_.empty() && refusal_.empty();
  }
  /// Why it will not be; empty if it may be.
  const std::string& refusal() const {
    return refusal_;
  }
  /// The highest generation that a survivor has promised to somebody who does
  /// not survive, if that is in the way: the claim has to be of a later one.
  uint64_t outbid() const {
    return outbid_;
  }
  const epoch& made() const {
    return made_;
  }

private:
  epoch made_;
  paxos_message claim_;
  std::set<uuid> open_;
  std::string refusal_;
  uint64_t outbid_ = 0;
};

} // namespace covey::core
