// Finds the parts of a list of commands whose keys are not known in advance
// (docs/internals/design/transactions.md#commands-and-scripts).

#pragma once

#include "covey/core/linearizable/transactions/transaction_plan.hpp"
#include "covey/core/raft/group_state.hpp"

namespace covey::core {

/// The *leading* part runs the commands, and reports their calls to other
/// partitions. Each other part runs those calls, and reports their replies.
/// Both run again until they agree. Every run starts from the partition's rows,
/// so a leader keeps nothing between two runs but the locks.
class call_exchange {
public:
  /// Of one attempt. A call whose arguments depend on the reply to the last one
  /// takes two.
  static constexpr size_t max_rounds = 1000;

  enum class verdict : uint8_t {
    /// The parts in `changed` must run.
    runs_again,
    /// All parts agree.
    agreed,
    /// The operation cannot succeed.
    failed,
    /// Only without locks: it writes, or its keys are changing.
    needs_locks,
    /// The ranges have changed.
    outdated,
  };
  struct next_round {
    verdict what = verdict::runs_again;
    /// Indexes of parts.
    std::vector<size_t> changed{};
  };

  /// `slot` selects the leading partition. `seed` decides all random choices.
  call_exchange(command_list list, uint32_t slot, uint64_t seed,
                raft::planted_bug planted);

  /// Returns the parts with which an attempt begins, in the order of their
  /// ranges. All must run.
  std::vector<transaction_part> begin(const keyspace& ks, bool holds_locks);
  /// The part has met a lock, so the next attempt takes its locks first.
  void note_conflict(size_t part) {
    shares_[partitions_[part]].is_contested = true;
  }
  /// For the step that runs a part. `replaces` and `locks_all` are not set.
  replay_terms terms_of(size_t part) const;
  /// `replies` has the last reply of each part. It gives the changed parts a
  /// new body, and adds the new ones at the end.
  next_round revise(std::vector<transaction_part>& parts,
                    const std::vector<step_reply>& replies);
  /// After `agreed` or `failed`.
  combined_result combine(const std::vector<step_reply>& replies) const;

private:
  /// The state of one partition.
  struct share {
    /// Among the parts of the current attempt.
    std::optional<size_t> part;
    /// What the leading part has asked for, and what has last run.
    encoded_calls wanted;
    encoded_calls sent;
    /// It has met a lock, in any attempt.
    bool is_contested = false;
    bool is_awaited = false;
    /// The failure of its last run, if any.
    operation_result failure{};
    bool has_effects = false;
    uint64_t date_ms = 0;
    uint64_t clock_doubt_ms = 0;
  };

  bool is_leading(size_t partition) const {
    return partition == known_.leading;
  }
  /// Adds the partition's part if it has none, and writes its body.
  size_t prepare_run(size_t partition, std::vector<transaction_part>& parts);
  /// After the first round with locks. Returns the parts that must run again
  /// because their dates may precede writes that they have waited for.
  std::vector<size_t> drop_old_dates(bool has_waited);
  void take_calls(const step_reply& x);
  void take_replies(size_t partition, const operation_result& x);
  /// Whether the partition must run the calls that are wanted.
  bool is_behind(size_t partition) const;
  /// Nothing if the parts must run again.
  std::optional<verdict> judge_failure();
  std::optional<verdict> judge();
  verdict fail(std::string text);

  command_list list_;
  uint32_t slot_;
  uint64_t seed_;
  raft::planted_bug planted_;
  known_calls known_;
  std::vector<share> shares_;
  /// The partition of each part.
  std::vector<size_t> partitions_;
  bool sends_sources_ = false;
  /// Lowered whenever a call that follows a guess fails.
  uint64_t max_guesses_ = UINT64_MAX;
  // These belong to the current attempt.
  bool holds_locks_ = false;
  /// Of the last run of the leading part.
  uint64_t answered_ = 0;
  uint64_t unanswered_ = 0;
  std::string events_;
  /// That run has not seen the latest replies.
  bool is_leader_behind_ = false;
  /// A partition has replied differently to the same calls.
  bool has_met_change_ = false;
  size_t rounds_ = 0;
  size_t runs_without_progress_ = 0;
  operation_result failure_{};
};

} // namespace covey::core
